package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportPrefix;
import io.lumeo.nbd.NbdExportProvider;
import io.lumeo.nbd.NbdGrant;
import io.lumeo.nbd.writer.InaccessibleExport;
import io.lumeo.nbd.writer.NbdWriterSession;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import jdk.net.UnixDomainPrincipal;
import org.jspecify.annotations.Nullable;

/// The exports as one connection sees them: restricted to its client's grants, and with the names
/// of [NbdExportPrefix].
final class NbdClientExports implements NbdExportProvider {
  private static final Pattern PINNED =
      Pattern.compile(NbdExportPrefix.GENERATION + "(\\d{1,18})/(.*)");

  private final NbdServer server;
  private final NbdWriterSession writer;

  /// Null for a client that may use all exports.
  private volatile @Nullable RestrictedClient restricted;

  /// The grant of the last export opened.
  private volatile @Nullable NbdGrant grant;

  /// The size of the last export opened, if its client reconnects.
  private volatile long reconnectingSizeBytes = Long.MAX_VALUE;

  private boolean trimZeroes;
  private boolean identifies;

  /// @param otherUser null for a client that may use all exports
  NbdClientExports(NbdServer server, @Nullable UnixDomainPrincipal otherUser) {
    this.server = server;
    this.writer = new NbdWriterSession(server.writers(), server.addresses());
    this.restricted = otherUser == null ? null : RestrictedClient.of(otherUser);
  }

  @Override
  public List<NbdExportInfo> list() throws IOException {
    var client = restricted;
    return client == null
        ? server.exports().list()
        : client
            .valid(server.exports().grants())
            .map(NbdGrant::export)
            .distinct()
            .sorted()
            .map(name -> new NbdExportInfo(name, ""))
            .toList();
  }

  @Override
  public NbdExport open(String name) throws IOException {
    var previous = grant;
    try {
      return writer.open(name, this::openUnclaimed);
    } catch (IOException e) {
      grant = previous; // the negotiation keeps the previous export
      throw e;
    }
  }

  NbdWriterSession writer() {
    return writer;
  }

  private NbdExport openUnclaimed(String name) throws IOException {
    trimZeroes = name.startsWith(NbdExportPrefix.TRIM_ZEROES);
    return openPrefixed(name.substring(trimZeroes ? NbdExportPrefix.TRIM_ZEROES.length() : 0));
  }

  /// Identifies the client by its trusted TLS certificate.
  void authenticate(X509Certificate certificate) {
    restricted = RestrictedClient.of(certificate);
  }

  /// The grant by which a restricted client has its export open.
  Optional<NbdGrant> grant() {
    return Optional.ofNullable(grant);
  }

  /// Whether one of the `current` grants gives this client the access of `held`.
  boolean isStillGranted(NbdGrant held, List<NbdGrant> current) {
    return Objects.requireNonNull(restricted).valid(current).anyMatch(it -> it.covers(held));
  }

  /// Whether the last export was opened with [NbdExportPrefix#TRIM_ZEROES].
  boolean trimZeroes() {
    return trimZeroes;
  }

  private NbdExport openPrefixed(String name) throws IOException {
    identifies = name.startsWith(NbdExportPrefix.IDENTIFY);
    if (identifies) {
      return InaccessibleExport.replacing(
          openCurrent(name.substring(NbdExportPrefix.IDENTIFY.length())));
    }
    var pinned = PINNED.matcher(name);
    if (!pinned.matches()) {
      var export = openCurrent(name);
      if (name.startsWith(NbdExportPrefix.RECONNECT)) {
        export.expectUncheckedReconnection();
      }
      return export;
    }
    long generation = Long.parseLong(pinned.group(1));
    var export = openCurrent(pinned.group(2));
    return export.contentId().filter(id -> id.generation() != generation).isPresent()
        ? InaccessibleExport.replacing(export)
        : export;
  }

  private NbdExport openCurrent(String name) throws IOException {
    if (name.startsWith(NbdExportPrefix.RECONNECT)) {
      var plain = name.substring(NbdExportPrefix.RECONNECT.length());
      var export = openPermitted(plain, true);
      reconnectingSizeBytes = export.device().sizeBytes();
      return export;
    }

    boolean refreshes = name.startsWith(NbdExportPrefix.REFRESH);
    var export =
        openPermitted(name.substring(refreshes ? NbdExportPrefix.REFRESH.length() : 0), false);
    reconnectingSizeBytes = Long.MAX_VALUE;
    if (refreshes && !export.readOnly()) {
      server.disconnectOutdatedClients(export);
    }
    return export;
  }

  /// Whether the client reconnects, and was told a size below `sizeBytes`. A fenced client is
  /// excluded, because it could take the volume back on a new connection.
  boolean isOutdated(long sizeBytes) {
    return reconnectingSizeBytes < sizeBytes && !writer.isFenced();
  }

  private NbdExport openPermitted(String name, boolean reconnects) throws IOException {
    var all = server.exports();
    var client = restricted;
    if (client == null) {
      return reconnects ? all.openReconnecting(name) : all.open(name);
    }

    var found =
        client.require(
            all.grants(),
            name,
            identifies ? StorageException.NotFound::new : StorageException.Denied::new);
    var export = all.openGranted(found, reconnects);
    grant = found;
    writer.onGranted(found.grantee());
    server.grantEnforcer().start();
    return export;
  }
}
