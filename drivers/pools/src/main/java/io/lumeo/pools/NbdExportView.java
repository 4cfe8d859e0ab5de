package io.lumeo.pools;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.VolumeIoCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The status of an NBD export.
///
/// @param uri the Unix socket URI, or null
/// @param tcpUri the TCP URI, or null
/// @param connectionCount the number of open connections
/// @param clients the client addresses, one per connection
/// @param io the cumulative I/O counters
public record NbdExportView(
    String name,
    @Nullable String uri,
    @Nullable String tcpUri,
    long sizeBytes,
    boolean readOnly,
    int connectionCount,
    List<String> clients,
    IoCountersView io) {

  /// The URI to connect to, over the Unix socket if there is one; null if there is none.
  @Nullable String address() {
    return uri == null ? tcpUri : uri;
  }

  /// Whether clients use the export or have used it.
  public boolean hasBeenUsed() {
    return connectionCount > 0 || !io.equals(IoCountersView.NONE);
  }

  /// The counters of the exports that have been used, by volume UUID.
  public static Map<String, VolumeIoCounters> ioCounters(
      Inventory seen, List<NbdExportView> exports) {
    var byName =
        exports.stream()
            .filter(NbdExportView::hasBeenUsed)
            .collect(Collectors.toMap(NbdExportView::name, NbdExportView::io));
    var counters = new HashMap<String, VolumeIoCounters>();
    for (var volume : seen.volumes()) {
      var io = byName.get(volume.storedName());
      if (io != null) {
        counters.put(volume.uuid(), io.toModel());
      }
    }
    return counters;
  }
}
