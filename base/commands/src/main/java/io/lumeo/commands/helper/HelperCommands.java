package io.lumeo.commands.helper;

import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/// Runs allowlisted programs as root through the [helper][HelperServer], and all others, such as a
/// policy's hooks, with the rights of this process.
///
/// Safe for use by several threads. A thread that is interrupted hangs up, and the helper ends the
/// command.
public final class HelperCommands implements Commands {
  private final Path socket;
  private final Commands others;

  /// @param socket where the helper listens
  /// @param others runs what the helper does not
  public HelperCommands(Path socket, Commands others) {
    this.socket = socket;
    this.others = others;
  }

  @Override
  public String host() {
    return "this host";
  }

  @Override
  public CommandResult run(Command command) throws CommandFailure, InterruptedException {
    if (!Allowlist.allows(command)) {
      return others.run(command);
    }
    boolean isAsked = false;
    try (var channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.connect(UnixDomainSocketAddress.of(socket));
      var out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(channel)));
      var in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
      isAsked = true;
      HelperProtocol.send(out, command);
      return HelperProtocol.result(in, command.outputLimitBytes());
    } catch (ClosedByInterruptException e) {
      Thread.interrupted();
      throw new InterruptedException("interrupted while the helper ran " + command.program());
    } catch (IOException e) {
      if (isAsked) {
        throw new CommandFailure.Unreachable(
            "the helper hung up before %s ended: %s; see 'systemctl status lumeo-helper'"
                .formatted(command, e.getMessage()),
            e);
      }
      throw new CommandFailure.NotStarted(
          "%s needs root's rights, and the helper does not answer at %s: %s; start lumeo-helper"
              .formatted(command, socket, e.getMessage()),
          e);
    }
  }
}
