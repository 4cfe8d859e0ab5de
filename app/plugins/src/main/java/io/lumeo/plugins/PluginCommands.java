package io.lumeo.plugins;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliHostOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.common.BuildVersion;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.grpc.GrpcServer;
import io.lumeo.host.HostDaemon;
import io.lumeo.http.HttpLimits;
import io.lumeo.http.HttpServer;
import io.lumeo.plugins.containerd.ContainerdSnapshotter;
import io.lumeo.plugins.csi.CsiDriver;
import io.lumeo.plugins.csi.KubernetesApi;
import io.lumeo.plugins.docker.DockerVolumePlugin;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.mount.DaemonRunnerService;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `lumeo csi`, `lumeo docker-plugin` and `lumeo snapshotter`. Each serves one storage system on a
/// Unix socket until it is stopped.
public final class PluginCommands {
  private PluginCommands() {}

  /// Returns the command definitions.
  public static List<SubcommandDefinition> entries(CliSession session) {
    return List.of(
        new SubcommandDefinition(
            "csi", "Run the CSI driver for Kubernetes.", () -> new CsiCommand(session)),
        new SubcommandDefinition(
            "docker-plugin",
            "Run the volume plug-in for Docker and Podman.",
            () -> new DockerCommand(session)),
        new SubcommandDefinition(
            "snapshotter",
            "Run the snapshotter for containerd.",
            () -> new SnapshotterCommand(session)));
  }

  /// The options and the life cycle that all plug-ins share.
  private abstract static class PluginCommand implements Callable<Integer> {
    private final CliSession session;

    @Mixin private CliHostOptions system = new CliHostOptions();

    @Option(
        names = "--gateway",
        paramLabel = "DIR",
        description = "Data directory of this host's gateway, for cluster volumes.")
    private @Nullable Path gateway;

    PluginCommand(CliSession session) {
      this.session = session;
    }

    abstract Path socket();

    abstract AutoCloseable start(Path socket, AttachmentService attachments) throws Exception;

    @Override
    public Integer call() throws Exception {
      var unattended =
          new UserInteraction() {
            @Override
            public Duration busyTimeout() {
              return Duration.ofSeconds(5);
            }

            @Override
            public void warn(String message) {
              session.console().warn(message);
            }
          };
      var context = new LocalServiceContext(session.environment(), system.selector(), unattended);
      var attachments = new AttachmentService(context, gateway);
      var socket = socket().toAbsolutePath();
      AttachmentService.requireRoot();
      HostDaemon.startIfNeeded();
      prepare(socket);
      try (var _ = start(socket, attachments)) {
        Files.setPosixFilePermissions(
            socket, PosixFilePermissions.fromString(TrustedDirectory.PRIVATE));

        session.stop().arm();
        session.console().print("listening on %s%n".formatted(socket));
        DaemonRunnerService.reportListening(socket);
        session.stop().await();
      }

      return ExitCode.OK.code();
    }

    /// Creates a socket's directory, and deletes the socket of an earlier process.
    static void prepare(Path socket) throws IOException {
      Files.createDirectories(
          socket.toAbsolutePath().resolveSibling(""),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      if (Files.notExists(socket)) {
        return;
      }
      if (!Files.readAttributes(socket, BasicFileAttributes.class).isOther()) {
        throw new StorageException.AlreadyExists(socket + " is not a socket; choose another path");
      }
      try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
        throw new StorageException.Busy(
            "another process is listening on %s; stop it first".formatted(socket));
      } catch (ConnectException _) {
        Files.delete(socket);
      }
    }
  }

  @Command(
      name = "csi",
      footer = {
        "",
        "Volumes stay attached while the driver restarts. In a container, that needs systemd on the node."
      })
  private static final class CsiCommand extends PluginCommand {
    @Option(
        names = "--endpoint",
        paramLabel = "unix://PATH",
        required = true,
        description = "Socket to listen on.")
    private String endpoint = "";

    @Option(
        names = "--node-id",
        paramLabel = "NAME",
        required = true,
        description = "Name of this node. With --shared, also the name of its gateway.")
    private String node = "";

    @Option(
        names = "--driver-name",
        paramLabel = "NAME",
        description = "Name that storage classes refer to (default: csi.lumeo.io).")
    private String name = "csi.lumeo.io";

    @Option(
        names = "--shared",
        description = "Let volumes move between nodes. Requires a LumeoFS cluster.")
    private boolean shared;

    @Option(
        names = "--register",
        paramLabel = "FILE",
        description = "Second socket to listen on, in the kubelet's plugins_registry directory.")
    private @Nullable Path registration;

    @Option(
        names = "--service-account",
        paramLabel = "DIR",
        description = "Kubernetes credentials, for moving a claim to the node that has its source.")
    private @Nullable Path serviceAccount;

    CsiCommand(CliSession session) {
      super(session);
    }

    @Override
    Path socket() {
      return Path.of(endpoint.replaceFirst("^unix://", ""));
    }

    @Override
    AutoCloseable start(Path socket, AttachmentService attachments) throws IOException {
      var driver =
          new CsiDriver(
              name,
              BuildVersion.current(),
              node,
              shared,
              attachments,
              serviceAccount == null
                  ? null
                  : new KubernetesApi.InCluster(
                      serviceAccount, attachments.context().environment().variables()));
      var server = GrpcServer.start(socket, driver.services());
      if (registration == null) {
        return server;
      }
      prepare(registration);
      var registrar = GrpcServer.start(registration, List.of(driver.registration(socket)));
      return () -> {
        registrar.close();
        server.close();
      };
    }
  }

  @Command(
      name = "docker-plugin",
      footer = {"", "Volumes stay mounted while the plug-in restarts. Requires root."})
  private static final class DockerCommand extends PluginCommand {
    @Option(
        names = "--socket",
        paramLabel = "FILE",
        description =
            "Socket to listen on; its name is the driver's (default: /run/docker/plugins/lumeo.sock).")
    private Path socket = Path.of("/run/docker/plugins/lumeo.sock");

    @Option(
        names = "--mounts",
        paramLabel = "DIR",
        description = "Directory for mount points (default: /run/lumeo-docker).")
    private Path mounts = Path.of("/run/lumeo-docker");

    DockerCommand(CliSession session) {
      super(session);
    }

    @Override
    Path socket() {
      return socket;
    }

    @Override
    AutoCloseable start(Path path, AttachmentService attachments) throws IOException {
      var plugin = new DockerVolumePlugin(attachments, mounts.toAbsolutePath());
      // Older engines send an invalid Host header, which only this profile accepts.
      var server = new HttpServer(HttpServer.Profile.FILES, HttpLimits.DEFAULT, Set.of());
      server.listen(path, plugin);
      return server;
    }
  }

  @Command(
      name = "snapshotter",
      footer = {"", "Containers keep running while the snapshotter restarts. Requires root."})
  private static final class SnapshotterCommand extends PluginCommand {
    @Option(
        names = "--address",
        paramLabel = "FILE",
        required = true,
        description = "Socket to listen on.")
    private Path address = Path.of("");

    @Option(
        names = "--root",
        paramLabel = "DIR",
        description =
            "Directory for the snapshotter's metadata (default: /var/lib/lumeo-snapshotter).")
    private Path root = Path.of("/var/lib/lumeo-snapshotter");

    @Option(
        names = "--pool",
        paramLabel = "POOL",
        description = "Thin pool, if the system has several.")
    private String pool = "";

    @Option(
        names = "--size",
        paramLabel = "SIZE",
        converter = ByteSize.Converter.class,
        description = "Size limit of a container, including its image (default: 10G).")
    private ByteSize size = new ByteSize(10L << 30);

    @Option(
        names = "--fs",
        paramLabel = "TYPE",
        description = "File system of new images: ext4 (default) or xfs.")
    private FileSystemType fileSystem = FileSystemType.EXT4;

    SnapshotterCommand(CliSession session) {
      super(session);
    }

    @Override
    Path socket() {
      return address;
    }

    @Override
    AutoCloseable start(Path socket, AttachmentService attachments) throws IOException {
      var defaults =
          new ContainerdSnapshotter.BaseLayerSpec(
              pool, Math.max(size.bytes(), fileSystem.minimumBytes()), fileSystem);
      var snapshotter = ContainerdSnapshotter.open(attachments, root.toAbsolutePath(), defaults);
      return GrpcServer.start(socket, List.of(snapshotter.service()));
    }
  }
}
