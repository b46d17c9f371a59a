package api

var CommandRE = commandRE
