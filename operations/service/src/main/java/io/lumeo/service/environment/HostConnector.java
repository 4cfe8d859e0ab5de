package io.lumeo.service.environment;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.commands.SshCommandRunner;
import io.lumeo.common.ProgramRequirement;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.helper.RootHelperClient;
import io.lumeo.host.Attachment;
import io.lumeo.host.AttachmentController;
import io.lumeo.host.AttachmentHealthCheck;
import io.lumeo.problem.Problem;
import io.lumeo.service.remote.RemotePoolConnector;
import io.lumeo.service.remote.SshPoolTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// Opens connections to hosts.
public interface HostConnector {
  /// The default socket of the root helper.
  Path HELPER_SOCKET = Path.of("/run/lumeo-helper/socket");

  /// Connects to this host. A non-root process uses the root helper if it has access.
  CommandRunner local(boolean sudo);

  /// Connects to an SSH destination.
  ///
  /// @throws StorageException.NotFound if the destination is invalid
  CommandRunner ssh(String destination, boolean sudo) throws StorageException;

  /// Returns this process's connection to a pool on another machine, without connecting.
  ///
  /// @throws StorageException.NotFound if the destination is invalid
  default RemotePoolConnector pool(HostSettings.RemotePool location) throws StorageException {
    throw new StorageException.Unsupported("this process cannot reach pools on other machines");
  }

  /// Whether LVM is installed on this host.
  default boolean hasLocalLvm() {
    return true;
  }

  /// The systems of other kinds that this host is set up for, which need no configuration.
  default List<HostSettings> discoveredSystems() {
    return List.of();
  }

  /// The problems of the volumes that are attached to this host, which are found without their
  /// systems.
  ///
  /// @param directory selects those of one pool or gateway
  default List<Problem> attachmentProblems(Optional<Path> directory) throws IOException {
    return List.of();
  }

  /// The problems of the programs with which this host attaches volumes.
  default List<Problem> programProblems() throws IOException {
    return List.of();
  }

  /// The production implementation.
  ///
  /// @param runtimeDirectory the directory for SSH control sockets
  static HostConnector real(Path runtimeDirectory) {
    return new HostConnector() {
      // Each connection has a process on the other machine, and one bandwidth limit.
      private final Map<HostSettings.RemotePool, RemotePoolConnector> pools =
          new ConcurrentHashMap<>();

      @Override
      public RemotePoolConnector pool(HostSettings.RemotePool location) throws StorageException {
        var ssh = ssh(location.destination(), location.sudo());
        var program =
            EnvironmentVariables.real().get(SshPoolTransport.PROGRAM_VARIABLE).orElse("lumeo");
        return pools.computeIfAbsent(
            location,
            _ ->
                new RemotePoolConnector(
                    location, () -> new SshPoolTransport(ssh, program), TimeSource.system()));
      }

      @Override
      public boolean hasLocalLvm() {
        return LocalCommandRunner.isInstalled("lvm");
      }

      @Override
      public List<HostSettings> discoveredSystems() {
        return HostSettings.detectLocal();
      }

      @Override
      public List<Problem> attachmentProblems(Optional<Path> directory) throws IOException {
        Predicate<Attachment> selected = it -> directory.map(it::isFrom).orElse(true);
        var attachments = AttachmentController.forThisProcess();
        var problems = new ArrayList<>(new AttachmentHealthCheck(attachments).problems(selected));
        if (!attachments.list(selected).isEmpty() && hasLocalLvm()) {
          new LvmScanGuard(LocalCommandRunner.direct())
              .checkHostFilter(selected)
              .ifPresent(problems::add);
        }
        return problems;
      }

      @Override
      public List<Problem> programProblems() throws IOException {
        var qemu = ProgramRequirement.QEMU;
        var tools = new ExternalToolRunner();
        return tools.canRun(qemu.program())
            ? qemu
                .problem(tools.run("qemu", List.of(qemu.program(), "--version")).output())
                .stream()
                .toList()
            : List.of();
      }

      @Override
      public CommandRunner local(boolean sudo) {
        if (sudo) {
          return new LvmScanGuard(LocalCommandRunner.withSudo());
        }
        var direct = LocalCommandRunner.direct();
        return Files.isWritable(HELPER_SOCKET) && !"root".equals(System.getProperty("user.name"))
            ? new RootHelperClient(HELPER_SOCKET, direct)
            : new LvmScanGuard(direct);
      }

      @Override
      public SshCommandRunner ssh(String destination, boolean sudo) throws StorageException {
        try {
          var commands = SshCommandRunner.forDestination(destination, runtimeDirectory);
          return sudo ? commands.withSudo() : commands;
        } catch (IllegalArgumentException e) {
          throw new StorageException.NotFound(String.valueOf(e.getMessage()));
        }
      }
    };
  }
}
