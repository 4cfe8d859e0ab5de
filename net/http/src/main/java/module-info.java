import org.jspecify.annotations.NullMarked;

/// The HTTP server and client: routes, authentication, error responses, OpenAPI and limits.
@NullMarked
module io.lumeo.http {
  requires transitive io.helidon.common.socket;
  requires transitive io.helidon.common.tls;
  requires transitive io.lumeo.block;
  requires transitive io.lumeo.common;
  requires io.helidon.common.task;
  requires io.helidon.common.uri;
  requires io.helidon.webserver;
  requires org.slf4j;
  requires org.apache.httpcomponents.client5.httpclient5;
  requires org.apache.httpcomponents.core5.httpcore5;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.http;
}
