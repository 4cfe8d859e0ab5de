/// The service context of a command or plug-in, which finds and opens systems and state without an
/// agent of its own.
///
/// Start with [LocalServiceContext] and [StorageSystemLocator].
package io.lumeo.service.local;
