/// Privilege separation: a root helper that runs a fixed list of commands for unprivileged
/// processes, over a Unix socket.
///
/// Start with [RootHelperServer] and [CommandAllowlist].
package io.lumeo.helper;
