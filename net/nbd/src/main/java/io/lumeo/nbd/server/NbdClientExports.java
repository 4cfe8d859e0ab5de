package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportPrefix;
import io.lumeo.nbd.NbdExportProvider;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.regex.Pattern;
import jdk.net.UnixDomainPrincipal;
import org.jspecify.annotations.Nullable;

/// The exports as one connection sees them: restricted to its user's grants, and with the names of
/// [NbdExportPrefix].
final class NbdClientExports implements NbdExportProvider {
  private static final Pattern PINNED =
      Pattern.compile(NbdExportPrefix.GENERATION + "(\\d{1,18})/(.*)");

  private final NbdServer server;
  private final @Nullable UnixDomainPrincipal otherUser;

  /// The size of the last export opened, if its client reconnects.
  private volatile long reconnectingSizeBytes = Long.MAX_VALUE;

  private boolean trimZeroes;

  /// @param otherUser null for a client that may use all exports
  NbdClientExports(NbdServer server, @Nullable UnixDomainPrincipal otherUser) {
    this.server = server;
    this.otherUser = otherUser;
  }

  @Override
  public List<NbdExportInfo> list() throws IOException {
    return otherUser == null ? server.exports().list() : List.of();
  }

  @Override
  public NbdExport open(String name) throws IOException {
    trimZeroes = name.startsWith(NbdExportPrefix.TRIM_ZEROES);
    return openPrefixed(name.substring(trimZeroes ? NbdExportPrefix.TRIM_ZEROES.length() : 0));
  }

  /// Identifies the client by its trusted TLS certificate.
  void authenticate(X509Certificate certificate) {}

  /// Whether the last export was opened with [NbdExportPrefix#TRIM_ZEROES].
  boolean trimZeroes() {
    return trimZeroes;
  }

  private NbdExport openPrefixed(String name) throws IOException {
    if (name.startsWith(NbdExportPrefix.IDENTIFY)) {
      return InaccessibleExport.replacing(
          openPermitted(name.substring(NbdExportPrefix.IDENTIFY.length())));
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
      var export =
          otherUser == null
              ? server.exports().openReconnecting(plain)
              : openPermitted(plain).forReconnectingClient();
      reconnectingSizeBytes = export.device().sizeBytes();
      return export;
    }

    boolean refreshes = name.startsWith(NbdExportPrefix.REFRESH);
    var export = openPermitted(name.substring(refreshes ? NbdExportPrefix.REFRESH.length() : 0));
    reconnectingSizeBytes = Long.MAX_VALUE;
    if (refreshes) {
      server.disconnectOutdatedClients(export);
    }
    return export;
  }

  /// Whether the client reconnects, and was told a size below `sizeBytes`.
  boolean isOutdated(long sizeBytes) {
    return reconnectingSizeBytes < sizeBytes;
  }

  private NbdExport openPermitted(String name) throws IOException {
    if (otherUser == null) {
      return server.exports().open(name);
    }
    var user = otherUser.user().getName();
    return server
        .exports()
        .openGranted(name, user, otherUser.group().getName())
        .orElseThrow(() ->
            new StorageException.Denied(
                "user %s has no access to '%s'; grant that volume to the user"
                    .formatted(user, name)));
  }
}
