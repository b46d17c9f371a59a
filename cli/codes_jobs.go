package cli

var jobCodes = []codeHelp{}
