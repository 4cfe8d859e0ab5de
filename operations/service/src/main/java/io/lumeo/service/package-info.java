/// The request context and the result types of the application services, which the CLI, the REST
/// API and the plug-ins call. The services are in the subpackages.
///
/// Start with [ServiceContext] and [UserInteraction]. See `docs/design/service-layer.md`.
package io.lumeo.service;
