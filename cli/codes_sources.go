package cli

var sourceCodes = []codeHelp{}
