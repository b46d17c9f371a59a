package docker

// LabelGenerated marks an image that was built from a generated Dockerfile.
const LabelGenerated = "paas.generated"
