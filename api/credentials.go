package api

// CredentialService is not implemented yet.
type CredentialService interface{}

func addCredentialRoutes(*table, CredentialService) {}
