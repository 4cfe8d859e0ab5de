/// The environment of a process, and the options that select its storage system.
///
/// Start with [ProcessEnvironment].
package io.lumeo.service.environment;
