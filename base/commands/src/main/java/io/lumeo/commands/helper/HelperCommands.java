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
/// policy's hooks, with the privileges of this process.
///
/// Thread-safe. An interrupt closes the connection, and the helper then terminates the command.
public final class HelperCommands implements Commands {
  private final Path socket;
  private final Commands others;

  /// @param socket the helper's Unix socket
  /// @param others runs commands that are not allowlisted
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
            ("the helper closed the connection before %s finished: %s; see 'systemctl"
                + " status lumeo-helper'")
                .formatted(command, e.getMessage()),
            e);
      }
      throw new CommandFailure.NotStarted(
          ("%s requires root privileges, but the helper is not reachable at %s: %s; start"
              + " lumeo-helper")
              .formatted(command, socket, e.getMessage()),
          e);
    }
  }
}
