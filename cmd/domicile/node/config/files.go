package config

import "slices"

// Files returns pointers to the settings that name a file which the node reads. It omits those that are not set.
func (c *Config) Files() []*string {
	return slices.DeleteFunc([]*string{
		&c.Peer.CAFile, &c.Peer.CertificateFile, &c.Peer.KeyFile, &c.KeyringFile, &c.OperatorTokenFile, &c.TLSCertificateFile,
		&c.TLSKeyFile, &c.Mail.PasswordFile, &c.Mail.OAuth.ClientSecretFile, &c.Backup.S3.SecretKeyFile, &c.Phone.SecretFile,
		&c.Brand.Logo,
	}, func(path *string) bool { return *path == "" })
}
