import org.jspecify.annotations.NullMarked;

/// OpenID Connect client. Knows nothing of users and roles.
@NullMarked
module io.lumeo.oidc {
  requires com.nimbusds.jose.jwt;
  requires io.lumeo.http;
  requires static transitive org.jspecify;

  exports io.lumeo.oidc;
}
