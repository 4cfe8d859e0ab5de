import org.jspecify.annotations.NullMarked;

/// Authentication and authorization: users, roles, sessions, tokens.
@NullMarked
module io.lumeo.accounts {
  requires transitive io.lumeo.block;
  requires transitive io.lumeo.state;
  requires java.sql;
  requires password4j;
  requires transitive io.lumeo.http;
  requires com.nimbusds.jose.jwt;
  requires oauth2.oidc.sdk;
  requires static transitive org.jspecify;

  exports io.lumeo.accounts;
  exports io.lumeo.accounts.oidc;
}
