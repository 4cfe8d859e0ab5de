/// The service context of a request to a server, and the services that need its agent or its served
/// pool.
///
/// Start with [ServerServiceContext].
package io.lumeo.service.server;
