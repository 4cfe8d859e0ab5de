/// Privilege separation: a root helper that runs a fixed list of commands for unprivileged
/// processes, over a Unix socket.
package io.lumeo.helper;
