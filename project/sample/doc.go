// Package sample has a static site for a first deployment. It builds without a base image or network access.
package sample
