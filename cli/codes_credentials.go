package cli

var credentialCodes = []codeHelp{}
