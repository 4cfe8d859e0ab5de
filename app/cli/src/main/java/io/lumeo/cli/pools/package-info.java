/// The commands that create, check and repair Lumeo's own pools, and that mount and attach volumes.
///
/// Start with [NativePoolCommands].
package io.lumeo.cli.pools;
