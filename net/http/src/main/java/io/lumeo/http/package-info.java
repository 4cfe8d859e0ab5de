/// The HTTP server and client: routes, authentication, limits, errors, TLS and OpenAPI.
///
/// Start with [HttpServer] and [ApiRoute].
package io.lumeo.http;
