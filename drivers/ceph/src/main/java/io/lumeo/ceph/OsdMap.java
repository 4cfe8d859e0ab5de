package io.lumeo.ceph;

import io.lumeo.storage.StorageSystemException;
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
record OsdMap(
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
  /// @param fewestReplicas the minimum for serving I/O
  /// @param quotaBytes 0 for none
  record RadosPool(
      long id,
      String name,
      boolean isForRbd,
      boolean isReplicated,
      int replicas,
      int fewestReplicas,
      long quotaBytes,
      long quotaObjects,
      Set<String> flags) {
    /// Writes block while the pool is full.
    boolean isFull() {
      return flags.contains("full") || flags.contains("full_quota");
    }
  }

  static OsdMap of(Answer dump) throws StorageSystemException {
    var pools = new ArrayList<RadosPool>();
    for (var pool : dump.at("pools").each()) {
      pools.add(
          new RadosPool(
              pool.at("pool").whole(),
              pool.at("pool_name").text(),
              pool.at("application_metadata").names().contains("rbd"),
              pool.at("type").whole() == REPLICATED,
              (int) pool.at("size").whole(),
              (int) pool.at("min_size").whole(),
              pool.at("quota_max_bytes").whole(),
              pool.at("quota_max_objects").whole(),
              words(pool.at("flags_names"))));
    }
    return new OsdMap(
        dump.at("fsid").text(),
        dump.at("epoch").whole(),
        words(dump.at("flags")),
        dump.at("nearfull_ratio").fraction(),
        dump.at("full_ratio").fraction(),
        pools);
  }

  Optional<RadosPool> pool(long id) {
    return pools.stream().filter(pool -> pool.id() == id).findFirst();
  }

  Optional<RadosPool> pool(String name) {
    return pools.stream().filter(pool -> pool.name().equals(name)).findFirst();
  }

  /// A pool's default namespace, which stands for all of it.
  Namespace whole(RadosPool pool) {
    return new Namespace(fsid, pool, "");
  }

  /// Whether another pool may hold the data of that one's images.
  boolean mayHaveDataPool(RadosPool own) {
    return pools.stream().anyMatch(pool -> pool.isForRbd() && pool.id() != own.id());
  }

  private static Set<String> words(Answer list) throws StorageSystemException {
    return new TreeSet<>(List.of(list.text().split(",", -1)));
  }
}
