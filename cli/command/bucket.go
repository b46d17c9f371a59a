package command

import (
	"errors"
	"os"

	"github.com/urfave/cli/v2"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
)

// BucketFlags returns the flags for a bucket's credentials, region and CA.
func BucketFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "key-id", Usage: "`ID`: access key ID for the bucket"},
		&cli.StringFlag{Name: "secret", Value: "-",
			Usage: "`SECRET`: secret access key; - uses PAAS_BUCKET_SECRET, prompts for it, or reads stdin"},
		&cli.StringFlag{Name: "region", Usage: "`REGION`: bucket region, if it cannot be detected"},
		&cli.StringFlag{Name: "ca", Usage: "`FILE`: CA certificate for the storage endpoint"},
	}
}

// BucketAt returns the bucket at url and its secret key, as BucketFlags describe them.
func (in *Invocation) BucketAt(url string) (*cluster.Bucket, cluster.Redacted, error) {
	bucket := &cluster.Bucket{URL: url, KeyID: in.String("key-id"), Region: in.String("region")}
	if name := in.String("ca"); name != "" {
		pem, err := os.ReadFile(name)
		if err != nil {
			return nil, "", cluster.Invalid("ca", "cannot read %s", format.OneLine(name)).
				Because("%v", rest.RootCause(err)).WithHint("specify a PEM file")
		}
		bucket.CA = string(pem)
	}
	if _, _, _, err := bucket.Parts(); err != nil {
		if e, ok := errors.AsType[*cluster.Error](err); ok {
			err = e.WithHint("use a URL such as https://s3.example.com/BUCKET, and pass the ID of its access key with --key-id")
		}
		return nil, "", err
	}
	if secret := in.Env("PAAS_BUCKET_SECRET"); secret != "" && !in.IsSet("secret") {
		return bucket, cluster.Redacted(secret), nil
	}
	secret, err := in.SecretFlag()
	return bucket, secret, err
}
