import org.jspecify.annotations.NullMarked;

/// Authentication and authorization: users, roles, sessions, tokens. Knows nothing of HTTP.
@NullMarked
module io.lumeo.accounts {
  requires transitive io.lumeo.block;
  requires transitive io.lumeo.state;
  requires java.sql;
  requires password4j;
  requires static transitive org.jspecify;

  exports io.lumeo.accounts;
}
