package io.lumeo.ceph.report;

import io.lumeo.block.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// A cluster's pools and flags, from `ceph osd dump`.
///
/// @param epoch increases with every change of the map
/// @param flags cluster-wide flags, such as `noout`
/// @param nearFullRatio the OSD usage at which Ceph warns
/// @param fullRatio the OSD usage at which its pools stop accepting writes
public record OsdMap(
    String fsid,
    long epoch,
    Set<String> flags,
    double nearFullRatio,
    double fullRatio,
    List<RadosPool> pools) {
  private static final int REPLICATED = 1;

  /// A RADOS pool.
  ///
  /// @param isForRbd whether the `rbd` application is enabled
  /// @param replicas the number of replicas or erasure-coded fragments
  /// @param minReplicas the minimum for serving I/O
  /// @param quotaBytes 0 for none
  public record RadosPool(
      long id,
      String name,
      boolean isForRbd,
      boolean isReplicated,
      int replicas,
      int minReplicas,
      long quotaBytes,
      long quotaObjects,
      Set<String> flags) {
    /// Writes block while the pool is full.
    public boolean isFull() {
      return flags.contains("full") || flags.contains("full_quota");
    }
  }

  public static OsdMap parse(CephJsonValue dump) throws StorageException {
    var pools = new ArrayList<RadosPool>();
    for (var pool : dump.at("pools").elements()) {
      pools.add(
          new RadosPool(
              pool.at("pool").asLong(),
              pool.at("pool_name").text(),
              pool.at("application_metadata").fieldNames().contains("rbd"),
              pool.at("type").asLong() == REPLICATED,
              (int) pool.at("size").asLong(),
              (int) pool.at("min_size").asLong(),
              pool.at("quota_max_bytes").asLong(),
              pool.at("quota_max_objects").asLong(),
              parseFlags(pool.at("flags_names"))));
    }
    return new OsdMap(
        dump.at("fsid").text(),
        dump.at("epoch").asLong(),
        parseFlags(dump.at("flags")),
        dump.at("nearfull_ratio").asDouble(),
        dump.at("full_ratio").asDouble(),
        pools);
  }

  public Optional<RadosPool> pool(long id) {
    return pools.stream().filter(pool -> pool.id() == id).findFirst();
  }

  public Optional<RadosPool> pool(String name) {
    return pools.stream().filter(pool -> pool.name().equals(name)).findFirst();
  }

  /// A pool's default namespace, which stands for all of it.
  public RbdNamespace defaultNamespace(RadosPool pool) {
    return new RbdNamespace(fsid, pool, "");
  }

  /// Whether another pool may hold the data of that one's images.
  public boolean mayHaveDataPool(RadosPool own) {
    return pools.stream().anyMatch(pool -> pool.isForRbd() && pool.id() != own.id());
  }

  private static Set<String> parseFlags(CephJsonValue list) throws StorageException {
    return new TreeSet<>(List.of(list.text().split(",", -1)));
  }
}
