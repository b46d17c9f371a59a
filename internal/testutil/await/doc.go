// Package await lets tests wait for a condition. In a synctest bubble it waits in fake time.
package await
