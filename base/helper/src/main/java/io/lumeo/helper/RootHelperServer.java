package io.lumeo.helper;

import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import jdk.net.ExtendedSocketOptions;

/// The root helper, which runs [CommandAllowlist] commands for authorized users.
///
/// Peers are identified by kernel socket credentials. Each connection runs one command, which is
/// killed if the peer disconnects.
public final class RootHelperServer implements AutoCloseable {
  /// The file type bits of `st_mode`.
  private static final int FILE_TYPE = 0170000;

  private static final int BLOCK_DEVICE = 0060000;

  private static final Logger LOG = System.getLogger(RootHelperServer.class.getName());

  private final Path socket;
  private final CommandRunner commands;
  private final Set<String> users;
  private final ServerSocketChannel channel;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().name("helper").factory());

  private RootHelperServer(
      Path socket, CommandRunner commands, Set<String> users, ServerSocketChannel channel) {
    this.socket = socket;
    this.commands = commands;
    this.users = users;
    this.channel = channel;
  }

  /// Starts listening.
  ///
  /// @param socket the socket to create, with read and write access for the directory's group; a
  ///   stale one is replaced
  /// @param commands runs the accepted commands
  /// @param users the names of the authorized users
  public static RootHelperServer start(Path socket, CommandRunner commands, Set<String> users)
      throws IOException {
    Files.deleteIfExists(socket);
    var channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      channel.bind(UnixDomainSocketAddress.of(socket));
      Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw----"));
    } catch (IOException e) {
      channel.close();
      throw e;
    }
    var server = new RootHelperServer(socket, commands, Set.copyOf(users), channel);
    server.threads.execute(server::accept);
    return server;
  }

  private void accept() {
    while (channel.isOpen()) {
      try {
        var client = channel.accept();
        threads.execute(() -> serve(client));
      } catch (ClosedChannelException closed) {
        return;
      } catch (IOException e) {
        LOG.log(Level.WARNING, "cannot accept a connection: {0}", e.getMessage());
      }
    }
  }

  private void serve(SocketChannel client) {
    try (client) {
      var user = client.getOption(ExtendedSocketOptions.SO_PEERCRED).user().getName();
      var out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(client)));
      if (!users.contains(user)) {
        LOG.log(Level.WARNING, "rejected unauthorized user {0}", user);
        RootHelperProtocol.writeResponse(
            out,
            new HostCommandException.NotStarted(
                "user '%s' is not authorized to use the helper".formatted(user)));
        return;
      }
      var in = new BufferedInputStream(Channels.newInputStream(client));
      var command = RootHelperProtocol.readRequest(new DataInputStream(in));
      var runner = Thread.currentThread();
      var disconnectMonitor = threads.submit(() -> interruptOnDisconnect(in, runner));
      try {
        run(command, out);
      } finally {
        disconnectMonitor.cancel(true);
      }
    } catch (IOException | InterruptedException e) {
      LOG.log(Level.DEBUG, "client disconnected: {0}", e.toString());
    }
  }

  private static void interruptOnDisconnect(InputStream in, Thread runner) {
    try {
      while (in.read() >= 0) {
        LOG.log(Level.DEBUG, "client sent unexpected data");
      }
      runner.interrupt();
    } catch (IOException closed) {
      LOG.log(Level.TRACE, "response sent");
    }
  }

  private void run(HostCommand command, DataOutputStream out)
      throws IOException, InterruptedException {
    try {
      if (!CommandAllowlist.allows(command)
          || !usesOnlyBlockDevices(command)
          || !FreezeValidator.allows(command)
          || !CryptsetupValidator.of(commands).allows(command)) {
        LOG.log(Level.WARNING, "refused a command that is not on the allowlist: {0}", command);
        throw new HostCommandException.NotStarted(
            "%s is not allowed by the helper".formatted(command));
      }
      RootHelperProtocol.writeResponse(out, commands.run(command));
    } catch (HostCommandException failure) {
      RootHelperProtocol.writeResponse(out, failure);
    }
  }

  /// `/dev` also gives access to keyboards, terminals and memory.
  private static boolean usesOnlyBlockDevices(HostCommand command) throws IOException {
    for (var argument : command.arguments()) {
      if (argument.startsWith("/dev/")
          && Files.exists(Path.of(argument))
          && !isBlockDevice(Path.of(argument))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isBlockDevice(Path device) throws IOException {
    return ((int) Files.getAttribute(device, "unix:mode") & FILE_TYPE) == BLOCK_DEVICE;
  }

  /// Stops accepting commands and terminates the running ones.
  @Override
  public void close() throws IOException {
    channel.close();
    threads.shutdownNow();
    threads.close();
    Files.deleteIfExists(socket);
  }
}
