// Package chart turns values into the coordinates of SVG charts and QR codes. The templates of package web draw them.
package chart
