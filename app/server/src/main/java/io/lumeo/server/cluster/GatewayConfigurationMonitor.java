package io.lumeo.server.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.cluster.node.ClusterNode;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.common.text.ProcessText;
import io.lumeo.service.config.LastValidConfiguration;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Supervises a gateway's configuration file, and supplies the last valid one if it is unusable.
///
/// Only the file says where the data directory is, so the copy is in the user's cache, like that of
/// a server. One thread calls [#read] and then [#keepCopy].
final class GatewayConfigurationMonitor {
  private static final System.Logger LOG =
      System.getLogger(GatewayConfigurationMonitor.class.getName());
  private static final int MAX_COPY_BYTES = 1 << 20;

  private final Path file;
  private final String copyName;
  private final ComponentSupervisor supervisor;

  /// The text of the file when it was first found valid.
  private volatile byte @Nullable [] validText;

  /// The configuration that runs instead of the file's.
  private volatile @Nullable NodeConfiguration fallback;

  GatewayConfigurationMonitor(Path file, ComponentSupervisor supervisor) {
    this.file = file;
    this.supervisor = supervisor;
    copyName =
        "gateway-"
            + UUID.nameUUIDFromBytes(file.toAbsolutePath().normalize().toString().getBytes(UTF_8));
  }

  /// Returns the configuration in the file, or else the one with which the gateway last started.
  ///
  /// @throws IOException that says why the file is unusable, if there is neither
  NodeConfiguration read() throws IOException {
    var component = supervisor.supervise("configuration", this::check);
    component.awaitFirstRun();
    if (validText == null) {
      var copy = readCopy();
      if (copy.isPresent()) {
        // The unusable file may have been edited to revoke this access.
        var restricted = copy.get().withApiTrustedAddresses(List.of());
        fallback = restricted;
        LOG.log(Level.WARNING, "{0} is unusable; starting with the last valid configuration", file);
        return restricted;
      }
      component.requireFirstRun();
    }
    return parse(Objects.requireNonNull(validText));
  }

  /// Records the file with which the gateway has started.
  void keepCopy() {
    var text = validText;
    if (fallback != null || text == null) {
      return;
    }
    var isSaved = new AtomicBoolean();
    supervisor
        .supervise(
            "configuration copy",
            () -> {
              if (!isSaved.get()) {
                writeCopy(text);
                isSaved.set(true);
              }
            })
        .awaitFirstRun();
  }

  private void check() throws IOException {
    SupervisedComponent.using("the file system of " + file);
    var text = Files.readAllBytes(file);
    var current = parse(text);
    if (validText == null) {
      validText = text;
    }
    if (fallback != null && !current.equals(fallback)) {
      throw new IOException(
          "%s is valid again, but an older version is active; restart the gateway".formatted(file));
    }
  }

  /// An old configuration never creates a data directory.
  private Optional<NodeConfiguration> readCopy() {
    var path = createCacheDirectory();
    if (path.isEmpty()) {
      return Optional.empty();
    }
    try (var directory = TrustedDirectory.open(path.get())) {
      return Optional.of(parse(directory.readOwnedByCaller(copyName, MAX_COPY_BYTES)))
          .filter(ClusterNode::isEstablishedGateway);
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "no usable copy of " + file, e);
      return Optional.empty();
    }
  }

  private void writeCopy(byte[] text) throws IOException {
    SupervisedComponent.using("the cache directory");
    var path = createCacheDirectory();
    if (path.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "no cache directory is writable, so an error in {0} will prevent the next start; set LUMEO_CACHE_DIR",
          file);
      return;
    }
    try (var directory = TrustedDirectory.open(path.get())) {
      directory.write(copyName, text, TrustedDirectory.PRIVATE);
      directory.flush();
    }
  }

  private static Optional<Path> createCacheDirectory() {
    return LastValidConfiguration.createCacheDirectory(ProcessText::variable);
  }

  private NodeConfiguration parse(byte[] text) throws IOException {
    return NodeConfiguration.parse(file, text, PeerIdentity.Role.GATEWAY);
  }
}
