package cli

// portCodes cover public ports.
var portCodes = []codeHelp{
	{"port_reserved port_taken", "The public port belongs to another app, to paas or to the nodes.",
		"Choose another public port for the same target: `paas ports open 10022:22 --allow 192.0.2.0/24`"},
}
