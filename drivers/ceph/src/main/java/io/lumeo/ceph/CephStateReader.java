package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.TimedOut;
import io.lumeo.ceph.report.CephClusterStats;
import io.lumeo.ceph.report.CephJsonValue;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.ceph.report.RbdImage;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.text.HumanFormat;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/// Queries a Ceph cluster's pools, images and labels. A scan costs a few processes per namespace,
/// regardless of the number of images. Thread-safe.
final class CephStateReader {
  /// `rbd` opens every image that it lists.
  private static final Duration LISTING_TIMEOUT = Duration.ofMinutes(10);

  /// `rbd ls --long` prints this when it skips an image, and may still exit with 0. The usual cause
  /// is a concurrent removal, so a retry succeeds.
  private static final Pattern SKIPPED =
      Pattern.compile("rbd: error (?:opening|processing image) +(.+?): \\(");

  private static final int MAX_LISTING_ATTEMPTS = 3;

  /// `ceph` waits indefinitely if no manager is running.
  private static final Duration MANAGER_TIMEOUT = Duration.ofSeconds(20);

  private static final Pattern SLOW_TO_COUNT =
      Pattern.compile("fast-diff map is invalid for (.+)\\. operation may be slow");

  /// The error of `rados getomapval` for a missing key, which has no exit status of its own.
  private static final Pattern NO_KEY = Pattern.compile("(?m)^No such key: ");

  /// Marks an absent value in [RbdImageAttributeCache].
  private static final long NONE = -1;

  private final CephClient client;

  private final RbdImageAttributeCache trashedSizes;

  /// In seconds since 1970.
  private final RbdImageAttributeCache snapshotTimes;

  /// The data pool id of each image.
  private final RbdImageAttributeCache dataPools;

  /// The statistics from the last manager response.
  private volatile Map<Long, CephClusterStats.PoolSpace> lastSpaces = Map.of();

  /// @param directory where [RbdImageAttributeCache] are kept
  CephStateReader(CephClient client, Path directory) {
    this.client = client;
    this.trashedSizes = new RbdImageAttributeCache(directory.resolve("trashed-sizes"));
    this.snapshotTimes = new RbdImageAttributeCache(directory.resolve("snapshot-times"));
    this.dataPools = new RbdImageAttributeCache(directory.resolve("data-pools"));
  }

  OsdMap osdMap() throws StorageException {
    return OsdMap.parse(client.queryJson(client.ceph("osd", "dump")));
  }

  CephClusterStats stats() throws StorageException {
    var df = CephClient.jsonCommand(client.ceph("df"));
    var health = CephClient.jsonCommand(client.ceph("health", "detail"));
    var host = client.prefetch(List.of(df, health));
    var checks = host.queryJson(health);
    var stats = CephClusterStats.parse(host.queryJson(df), checks);
    var poolTotals =
        checks.at("checks").at("MGR_DOWN").isPresent()
            ? Optional.<CephJsonValue>empty()
            : poolTotals();
    if (poolTotals.isPresent()) {
      lastSpaces = stats.withPoolTotals(poolTotals.get()).spaces();
    }
    // Switching measures temporarily would look like a drop followed by a surge.
    var spaces = new HashMap<>(stats.spaces());
    spaces.putAll(lastSpaces);
    return new CephClusterStats(spaces, stats.checks());
  }

  /// Empty if no manager responds or the user lacks manager capabilities.
  Optional<CephJsonValue> poolTotals() throws StorageException {
    var query =
        CephClient.jsonCommand(client.ceph("pg", "dump", "pools")).withTimeout(MANAGER_TIMEOUT);
    try {
      var result = client.run(query);
      return result.succeeded()
          ? Optional.of(CephJsonValue.parse("ceph", client.output(query, result)))
          : Optional.empty();
    } catch (TimedOut _) {
      return Optional.empty();
    }
  }

  /// Returns the namespaces of the managed pools.
  ///
  /// @param warnings receives a message for each one skipped
  List<RbdNamespace> namespaces(OsdMap map, Consumer<String> warnings) throws StorageException {
    var wanted = client.settings().pools();
    for (var name : wanted) {
      if (map.pool(name).isEmpty()) {
        throw new NotFound(
            "Ceph pool '%s' does not exist; fix 'pools' in the configuration"
                .formatted(HumanFormat.sanitize(name)));
      }
    }
    var found = new ArrayList<RbdNamespace>();
    for (var pool : map.pools()) {
      if (client.settings().manages(pool) && isAddressable(pool.name(), "", warnings)) {
        found.add(map.defaultNamespace(pool));
        for (var row : client.queryJson(client.rbd("namespace", "ls", pool.name())).elements()) {
          var name = row.at("name").text();
          if (isAddressable(name, pool.name() + "/", warnings)) {
            found.add(new RbdNamespace(map.fsid(), pool, name));
          }
        }
      }
    }
    return found;
  }

  /// Returns the pool with this uuid, if it serves only as a data pool.
  Optional<RbdNamespace> dataPool(OsdMap map, String uuid) {
    return map.pools().stream()
        .filter(pool -> !client.settings().manages(pool) && RbdNamespace.isAddressable(pool.name()))
        .map(map::defaultNamespace)
        .filter(pool -> pool.uuid().equals(uuid))
        .findFirst();
  }

  private static boolean isAddressable(String name, String prefix, Consumer<String> warnings) {
    boolean addressable = RbdNamespace.isAddressable(name);
    if (!addressable) {
      warnings.accept(
          ("skipping the images of '%s': rbd cannot address a name that contains '/' or '@'"
                  + " or starts with '-'")
              .formatted(HumanFormat.sanitize(prefix + name)));
    }
    return addressable;
  }

  /// Reads only the images of these paths, at a few processes each. Snapshot labels are read only
  /// for the named snapshots.
  RbdNamespaceListing read(OsdMap map, RbdNamespace namespace, List<String> paths)
      throws StorageException {
    var images = new ArrayList<RbdImage>();
    var labels = new HashMap<String, RbdVolumeLabel>();
    for (var name : paths.stream().map(RbdVolume::imageIn).distinct().toList()) {
      var info = queryIfExists(client.rbd("info", namespace.spec(name)));
      if (!info.at("id").isPresent()) {
        continue;
      }
      var snapshots =
          info.at("snapshot_count").asLong() == 0
              ? List.<CephJsonValue>of()
              : client.queryJson(client.rbd("snap", "ls", namespace.spec(name))).elements();
      var image = RbdImage.parse(name, info, snapshots, map);
      images.add(image);
      var own = label(namespace, image.id());
      labels.put(image.id(), own);
      for (var snapshot : image.snapshots()) {
        // An image that receives a copy may have handed it to its newest snapshot.
        if (paths.contains(name + "@" + snapshot.name())
            || (own.name() != null && snapshot.equals(image.snapshots().getLast()))) {
          var key = RbdVolume.key(image, snapshot);
          labels.put(key, label(namespace, key));
        }
      }
    }
    return RbdNamespaceListing.of(namespace, images, labels, List.of(), Set.of());
  }

  /// Rereads these items of a listing. For an item that `rbd` cannot find by name, only the label
  /// is reread.
  RbdNamespaceListing refresh(OsdMap map, RbdNamespaceListing seen, List<RbdVolume> items)
      throws StorageException {
    var namespace = seen.namespace();
    var paths = items.stream().filter(RbdVolume::isFoundByPath).map(RbdVolume::path).toList();
    var all = new ArrayList<>(read(map, namespace, paths).all());
    for (var item : items) {
      if (!item.isFoundByPath()) {
        all.add(
            new RbdVolume(namespace, item.image(), item.snapshot(), label(namespace, item.key())));
      }
    }
    return new RbdNamespaceListing(
        namespace, all, List.of(), seen.unreadable(), seen.isNameTaken());
  }

  private RbdVolumeLabel label(RbdNamespace namespace, String key) throws StorageException {
    var command = HostCommand.of(client.rados(namespace, "getomapval", RbdVolumeLabel.OBJECT, key));
    var result = client.run(command);
    if (NO_KEY.matcher(result.stdout() + result.stderr()).find()) {
      return RbdVolumeLabel.NONE;
    }
    try {
      return RbdVolumeLabel.parseValue(client.output(command, result).lines().toList())
          .orElse(RbdVolumeLabel.NONE);
    } catch (NotFound _) {
      return RbdVolumeLabel.NONE; // the namespace has no labels yet
    }
  }

  /// Lists an entire namespace, which opens every image.
  RbdNamespaceListing list(OsdMap map, RbdNamespace namespace) throws StorageException {
    if (!client.settings().manages(namespace.pool())) {
      return RbdNamespaceListing.empty(namespace);
    }
    var images =
        withListingLimits(CephClient.jsonCommand(client.rbd("ls", "--long", namespace.spec())));
    var trash = CephClient.jsonCommand(client.rbd("trash", "ls", namespace.spec()));
    var labels =
        withListingLimits(
            HostCommand.of(client.rados(namespace, "listomapvals", RbdVolumeLabel.OBJECT)));
    var host = client.prefetch(List.of(images, trash, labels));
    var listed = host.run(images);
    for (int attempt = 1;
        attempt < MAX_LISTING_ATTEMPTS && SKIPPED.matcher(listed.stderr()).find();
        attempt++) {
      listed = client.run(images);
    }
    boolean isPartial = SKIPPED.matcher(listed.stderr()).find() && !listed.truncated();
    var all =
        new ArrayList<>(
            RbdImage.parse(
                CephJsonValue.parse(
                    "rbd", isPartial ? listed.stdout() : client.output(images, listed))));
    var unreadable = new TreeSet<String>();
    if (isPartial) {
      for (var name : client.queryJson(client.rbd("ls", namespace.spec())).elements()) {
        unreadable.add(name.text());
      }
      all.forEach(image -> unreadable.remove(image.name()));
      SKIPPED
          .matcher(listed.stderr())
          .results()
          .forEach(skipped -> unreadable.add(skipped.group(1)));
    }
    all.addAll(trashed(namespace, host.queryJson(trash)));
    var warnings = new ArrayList<String>();
    unreadable.forEach(name ->
        warnings.add(
            "rbd cannot open %s, so it and its snapshots may be missing here"
                .formatted(HumanFormat.sanitize(namespace.spec(name)))));
    var parsed =
        RbdVolumeLabel.parse(
            runIfExists(host, labels).orElse(""),
            key ->
                warnings.add(
                    "cannot read label %s in %s; its tags are lost"
                        .formatted(HumanFormat.sanitize(key), namespace.spec())));
    return RbdNamespaceListing.of(
        namespace, withDataPools(map, namespace, all, warnings), parsed, warnings, unreadable);
  }

  private List<RbdImage> withDataPools(
      OsdMap map, RbdNamespace namespace, List<RbdImage> images, List<String> warnings)
      throws StorageException {
    if (!map.mayHaveDataPool(namespace.pool())) {
      return images;
    }
    var ids =
        dataPools.lookUp(
            namespace,
            images.stream().map(RbdImage::id).toList(),
            RbdImageAttributeCache.MAX_QUERIES,
            id -> {
              var name = infoById(namespace, id).at("data_pool").textOr("");
              // A pool that is newer than the map is not cached.
              return name.isEmpty()
                  ? Map.of(id, NONE)
                  : map.pool(name).map(pool -> Map.of(id, pool.id())).orElse(Map.of());
            });
    if (ids.size() < images.size()) {
      warnings.add(
          ("%d images of %s have not been inspected yet; until a later scan, they are"
                  + " assumed to have no data pool")
              .formatted(images.size() - ids.size(), namespace.spec()));
    }
    return images.stream()
        .map(it -> it.withDataPool(map.pool(ids.getOrDefault(it.id(), NONE)).orElse(null)))
        .toList();
  }

  /// Returns the data pool for a pool's new images, if it is a different pool.
  Optional<OsdMap.RadosPool> defaultDataPool(OsdMap map, OsdMap.RadosPool pool)
      throws StorageException {
    if (map.mayHaveDataPool(pool)) {
      for (var option :
          client.queryJson(client.rbd("config", "pool", "list", pool.name())).elements()) {
        if (option.at("name").text().equals("rbd_default_data_pool")) {
          return map.pool(option.at("value").text()).filter(other -> other.id() != pool.id());
        }
      }
    }
    return Optional.empty();
  }

  /// Raises the limits of a command whose time and output grow with the number of images.
  private static HostCommand withListingLimits(HostCommand command) {
    return command.withTimeout(LISTING_TIMEOUT).withOutputLimit(1 << 30);
  }

  private List<RbdImage> trashed(RbdNamespace namespace, CephJsonValue rows)
      throws StorageException {
    var names = new LinkedHashMap<String, String>();
    for (var row : rows.elements()) {
      names.put(row.at("id").text(), row.at("name").text());
    }
    var sizes =
        trashedSizes.lookUp(
            namespace,
            names.keySet(),
            names.size(),
            id -> {
              var info = infoById(namespace, id);
              return info.isPresent() ? Map.of(id, info.at("size").asLong()) : Map.of();
            });
    var images = new ArrayList<RbdImage>();
    names.forEach((id, name) -> {
      var size = sizes.get(id);
      if (size != null) {
        images.add(new RbdImage(id, name, size, "", false, true, List.of(), null));
      }
    });
    return images;
  }

  private CephJsonValue infoById(RbdNamespace namespace, String id) throws StorageException {
    return queryIfExists(
        client.rbd(
            "info",
            "--pool",
            namespace.pool().name(),
            "--namespace",
            namespace.name(),
            "--image-id",
            id));
  }

  /// Returns the known creation times of snapshots taken by other tools, by key.
  Map<String, Instant> snapshotTimes(RbdNamespaceListing listing) throws StorageException {
    var images = new LinkedHashMap<String, RbdImage>();
    listing.all().stream()
        .filter(it -> it.isSnapshot() && it.label().createdAt() == null && it.isAddressable())
        .forEach(it -> images.put(it.key(), it.image()));
    var times = new HashMap<String, Instant>();
    snapshotTimes
        .lookUp(
            listing.namespace(),
            images.keySet(),
            RbdImageAttributeCache.MAX_QUERIES,
            key -> snapshotTimes(listing.namespace(), Objects.requireNonNull(images.get(key))))
        .forEach((key, seconds) -> {
          if (seconds != NONE) {
            times.put(key, Instant.ofEpochSecond(seconds));
          }
        });
    return times;
  }

  private Map<String, Long> snapshotTimes(RbdNamespace namespace, RbdImage image)
      throws StorageException {
    var times = new HashMap<String, Long>();
    for (var row :
        queryIfExists(client.rbd("snap", "ls", namespace.spec(image.name()))).elements()) {
      times.put(
          image.id() + "." + row.at("id").asLong(),
          row.at("timestamp").time().map(Instant::getEpochSecond).orElse(NONE));
    }
    return times;
  }

  /// Returns the size of the objects written since the previous snapshot, by key, from `rbd du`.
  ///
  /// @param warnings receives a message for each image with an invalid object map
  Map<String, Long> writtenBytes(RbdNamespace namespace, Consumer<String> warnings)
      throws StorageException {
    var du = client.rbd("du", "--pool", namespace.pool().name(), "--namespace", namespace.name());
    var written = new HashMap<String, Long>();
    var query = withListingLimits(CephClient.jsonCommand(du));
    var result = client.run(query);
    SLOW_TO_COUNT
        .matcher(result.stderr())
        .results()
        .map(found -> HumanFormat.sanitize(namespace.spec(found.group(1))))
        .forEach(spec ->
            warnings.accept(
                "%s is slow to measure because its object map is invalid; rebuild it: %s"
                    .formatted(spec, client.displayCommand("rbd", "object-map", "rebuild", spec))));
    for (var row :
        CephJsonValue.parse("rbd", client.output(query, result)).at("images").elements()) {
      var snapshot = row.at("snapshot_id");
      written.put(
          row.at("id").text() + (snapshot.isPresent() ? "." + snapshot.asLong() : ""),
          row.at("used_size").asLong());
    }
    return written;
  }

  /// Returns `rbd info`; absent if the image does not exist.
  CephJsonValue info(RbdVolume item) throws StorageException {
    return queryIfExists(client.rbd("info", item.spec()));
  }

  /// The addresses of the clients that have an image open for writing.
  List<String> watchers(RbdVolume image) throws StorageException {
    var addresses = new ArrayList<String>();
    for (var watcher :
        client.queryJson(client.rbd("status", image.spec())).at("watchers").elements()) {
      addresses.add(watcher.at("address").text());
    }
    return addresses;
  }

  /// Whether an image is unchanged since a snapshot.
  ///
  /// @param useObjectMap whether to trust the object map instead of checking every object
  boolean isUnchangedSince(
      RbdNamespace namespace, String image, String snapshot, boolean useObjectMap)
      throws StorageException {
    var diff =
        new ArrayList<>(client.rbd("diff", "--from-snap=" + snapshot, namespace.spec(image)));
    if (useObjectMap) {
      diff.add("--whole-object");
    }
    return client
        .queryJson(CephClient.jsonCommand(diff).withTimeout(LISTING_TIMEOUT))
        .elements()
        .isEmpty();
  }

  private CephJsonValue queryIfExists(List<String> line) throws StorageException {
    return CephJsonValue.parse("rbd", runIfExists(client, CephClient.jsonCommand(line)).orElse(""));
  }

  private static Optional<String> runIfExists(CephClient host, HostCommand command)
      throws StorageException {
    try {
      return Optional.of(host.expectSuccess(command));
    } catch (NotFound _) {
      return Optional.empty();
    }
  }
}
