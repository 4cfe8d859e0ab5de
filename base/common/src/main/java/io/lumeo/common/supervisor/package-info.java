/// Keeps the components of a daemon from stopping each other. Start with
/// [io.lumeo.common.supervisor.ComponentSupervisor].
package io.lumeo.common.supervisor;
