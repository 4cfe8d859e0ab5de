/// Authentication by an OpenID Connect provider.
///
/// Start with [OidcClient].
package io.lumeo.accounts.oidc;
