/// Authentication by an OpenID Connect provider.
package io.lumeo.accounts.oidc;
