/// Runs programs locally or over SSH, with limits on their time and output.
///
/// Start with [CommandRunner] and [HostCommand].
package io.lumeo.commands;
