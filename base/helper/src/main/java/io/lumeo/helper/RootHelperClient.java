package io.lumeo.helper;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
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

/// Runs allowlisted programs as root through the [helper][RootHelperServer], and all others, such
/// as a policy's hooks, with the privileges of this process.
///
/// Thread-safe. An interrupt closes the connection, and the helper then terminates the command.
public final class RootHelperClient implements CommandRunner {
  private final Path socket;
  private final CommandRunner fallback;

  /// @param socket the helper's Unix socket
  /// @param fallback runs commands that are not allowlisted
  public RootHelperClient(Path socket, CommandRunner fallback) {
    this.socket = socket;
    this.fallback = fallback;
  }

  @Override
  public String host() {
    return LocalCommandRunner.HOST;
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    if (!CommandAllowlist.allows(command)) {
      return fallback.run(command);
    }
    boolean connected = false;
    try (var channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.connect(UnixDomainSocketAddress.of(socket));
      var out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(channel)));
      var in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
      connected = true;
      RootHelperProtocol.writeRequest(out, command);
      return RootHelperProtocol.readResponse(in, command.outputLimitBytes());
    } catch (ClosedByInterruptException e) {
      Thread.interrupted();
      throw new InterruptedException(
          "interrupted while the root helper was running " + command.program());
    } catch (IOException e) {
      if (connected) {
        throw new HostCommandException.Unreachable(
            ("the helper closed the connection before %s finished: %s; see 'systemctl"
                    + " status lumeo-helper'")
                .formatted(command, e.getMessage()),
            e);
      }
      throw new HostCommandException.NotStarted(
          ("%s requires root privileges, but the helper is not reachable at %s: %s; start"
                  + " lumeo-helper")
              .formatted(command, socket, e.getMessage()),
          e);
    }
  }
}
