package io.lumeo.ceph;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.NotFound;
import io.lumeo.storage.StorageSystemException.TimedOut;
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
final class CephReader {
  /// `rbd` opens every image that it lists.
  private static final Duration LISTING = Duration.ofMinutes(10);

  /// `rbd ls --long` prints this when it skips an image, and may still exit with 0. The usual cause
  /// is a concurrent removal, so a retry succeeds.
  private static final Pattern SKIPPED =
      Pattern.compile("rbd: error (?:opening|processing image) +(.+?): \\(");

  private static final int LISTINGS = 3;

  /// `ceph` waits indefinitely if no manager is running.
  private static final Duration MANAGER = Duration.ofSeconds(20);

  private static final Pattern SLOW_TO_COUNT =
      Pattern.compile("fast-diff map is invalid for (.+)\\. operation may be slow");

  /// The error of `rados getomapval` for a missing key, which has no exit status of its own.
  private static final Pattern NO_KEY = Pattern.compile("(?m)^No such key: ");

  /// Marks an absent value in [Facts].
  private static final long NONE = -1;

  private final CephClient client;

  private final Facts trashedSizes;

  /// In seconds since 1970.
  private final Facts snapshotTimes;

  /// The data pool id of each image.
  private final Facts dataPools;

  /// The statistics from the last manager response.
  private volatile Map<Long, Figures.Space> lastSpaces = Map.of();

  /// @param directory where [Facts] are kept
  CephReader(CephClient client, Path directory) {
    this.client = client;
    this.trashedSizes = new Facts(directory.resolve("trashed-sizes"));
    this.snapshotTimes = new Facts(directory.resolve("snapshot-times"));
    this.dataPools = new Facts(directory.resolve("data-pools"));
  }

  OsdMap osdMap() throws StorageSystemException {
    return OsdMap.of(client.ask(client.ceph("osd", "dump")));
  }

  Figures figures() throws StorageSystemException {
    var df = CephClient.query(client.ceph("df"));
    var health = CephClient.query(client.ceph("health", "detail"));
    var host = client.ahead(List.of(df, health));
    var checks = host.ask(health);
    var figures = Figures.of(host.ask(df), checks);
    var sums = checks.at("checks").at("MGR_DOWN").isThere() ? Optional.<Answer>empty() : sums();
    if (sums.isPresent()) {
      lastSpaces = figures.with(sums.get()).spaces();
    }
    // Switching measures temporarily would look like a drop followed by a surge.
    var spaces = new HashMap<>(figures.spaces());
    spaces.putAll(lastSpaces);
    return new Figures(spaces, figures.checks());
  }

  /// Empty if no manager responds or the user lacks manager capabilities.
  private Optional<Answer> sums() throws StorageSystemException {
    var query = CephClient.query(client.ceph("pg", "dump", "pools")).withTimeout(MANAGER);
    try {
      var result = client.run(query);
      return result.succeeded()
          ? Optional.of(Answer.parse("ceph", client.output(query, result)))
          : Optional.empty();
    } catch (TimedOut _) {
      return Optional.empty();
    }
  }

  /// Returns the namespaces of the managed pools.
  ///
  /// @param warnings receives a message for each one skipped
  List<Namespace> namespaces(OsdMap map, Consumer<String> warnings) throws StorageSystemException {
    var wanted = client.settings().pools();
    for (var name : wanted) {
      if (map.pool(name).isEmpty()) {
        throw new NotFound(
            "Ceph pool '%s' does not exist; fix 'pools' in the configuration"
                .formatted(HumanFormat.sanitize(name)));
      }
    }
    var found = new ArrayList<Namespace>();
    for (var pool : map.pools()) {
      if (client.settings().looksAfter(pool) && isAddressable(pool.name(), "", warnings)) {
        found.add(map.whole(pool));
        for (var row : client.ask(client.rbd("namespace", "ls", pool.name())).each()) {
          var name = row.at("name").text();
          if (isAddressable(name, pool.name() + "/", warnings)) {
            found.add(new Namespace(map.fsid(), pool, name));
          }
        }
      }
    }
    return found;
  }

  /// Returns the pool with this uuid, if it serves only as a data pool.
  Optional<Namespace> dataPool(OsdMap map, String uuid) {
    return map.pools().stream()
        .filter(pool -> !client.settings().looksAfter(pool) && Namespace.isAddressable(pool.name()))
        .map(map::whole)
        .filter(pool -> pool.uuid().equals(uuid))
        .findFirst();
  }

  private static boolean isAddressable(String name, String prefix, Consumer<String> warnings) {
    boolean is = Namespace.isAddressable(name);
    if (!is) {
      warnings.accept(
          ("skipping the images of '%s': rbd cannot address a name that contains '/' or '@'"
              + " or starts with '-'")
              .formatted(HumanFormat.sanitize(prefix + name)));
    }
    return is;
  }

  /// Reads only the images of these paths, at a few processes each. Snapshot labels are read only
  /// for the named snapshots.
  Listing read(OsdMap map, Namespace namespace, List<String> paths) throws StorageSystemException {
    var images = new ArrayList<Image>();
    var labels = new HashMap<String, Label>();
    for (var name : paths.stream().map(Item::imageIn).distinct().toList()) {
      var info = askUnlessGone(client.rbd("info", namespace.spec(name)));
      if (!info.at("id").isThere()) {
        continue;
      }
      var snapshots =
          info.at("snapshot_count").whole() == 0
              ? List.<Answer>of()
              : client.ask(client.rbd("snap", "ls", namespace.spec(name))).each();
      var image = Image.of(name, info, snapshots, map);
      images.add(image);
      var own = label(namespace, image.id());
      labels.put(image.id(), own);
      for (var snapshot : image.snapshots()) {
        // An image that receives a copy may have handed it to its newest snapshot.
        if (paths.contains(name + "@" + snapshot.name())
            || (own.name() != null && snapshot.equals(image.snapshots().getLast()))) {
          var key = Item.key(image, snapshot);
          labels.put(key, label(namespace, key));
        }
      }
    }
    return Listing.of(namespace, images, labels, List.of(), Set.of());
  }

  /// Rereads these items of a listing. For an item that `rbd` cannot find by name, only the label
  /// is reread.
  Listing readAgain(OsdMap map, Listing seen, List<Item> items) throws StorageSystemException {
    var namespace = seen.namespace();
    var paths = items.stream().filter(Item::isFoundByPath).map(Item::path).toList();
    var all = new ArrayList<>(read(map, namespace, paths).all());
    for (var item : items) {
      if (!item.isFoundByPath()) {
        all.add(new Item(namespace, item.image(), item.snapshot(), label(namespace, item.key())));
      }
    }
    return new Listing(namespace, all, List.of(), seen.unreadable(), seen.isNameBeside());
  }

  private Label label(Namespace namespace, String key) throws StorageSystemException {
    var command = HostCommand.of(client.rados(namespace, "getomapval", Label.OBJECT, key));
    var result = client.run(command);
    if (NO_KEY.matcher(result.stdout() + result.stderr()).find()) {
      return Label.NONE;
    }
    try {
      return Label.inDump(client.output(command, result).lines().toList()).orElse(Label.NONE);
    } catch (NotFound _) {
      return Label.NONE; // the namespace has no labels yet
    }
  }

  /// Lists an entire namespace, which opens every image.
  Listing list(OsdMap map, Namespace namespace) throws StorageSystemException {
    if (!client.settings().looksAfter(namespace.pool())) {
      return Listing.empty(namespace);
    }
    var images = large(CephClient.query(client.rbd("ls", "--long", namespace.spec())));
    var trash = CephClient.query(client.rbd("trash", "ls", namespace.spec()));
    var labels = large(HostCommand.of(client.rados(namespace, "listomapvals", Label.OBJECT)));
    var host = client.ahead(List.of(images, trash, labels));
    var listed = host.run(images);
    for (int attempt = 1;
        attempt < LISTINGS && SKIPPED.matcher(listed.stderr()).find();
        attempt++) {
      listed = client.run(images);
    }
    boolean isPartial = SKIPPED.matcher(listed.stderr()).find() && !listed.truncated();
    var all =
        new ArrayList<>(
            Image.of(
                Answer.parse("rbd", isPartial ? listed.stdout() : client.output(images, listed))));
    var unreadable = new TreeSet<String>();
    if (isPartial) {
      for (var name : client.ask(client.rbd("ls", namespace.spec())).each()) {
        unreadable.add(name.text());
      }
      all.forEach(image -> unreadable.remove(image.name()));
      SKIPPED
          .matcher(listed.stderr())
          .results()
          .forEach(skipped -> unreadable.add(skipped.group(1)));
    }
    all.addAll(trashed(namespace, host.ask(trash)));
    var warnings = new ArrayList<String>();
    unreadable.forEach(name ->
        warnings.add(
            "rbd cannot open %s, so it and its snapshots may be missing here"
                .formatted(HumanFormat.sanitize(namespace.spec(name)))));
    var parsed =
        Label.parse(
            unlessGone(host, labels).orElse(""),
            key ->
                warnings.add(
                    "cannot read label %s in %s; its tags are lost"
                        .formatted(HumanFormat.sanitize(key), namespace.spec())));
    return Listing.of(
        namespace, withDataPools(map, namespace, all, warnings), parsed, warnings, unreadable);
  }

  private List<Image> withDataPools(
      OsdMap map, Namespace namespace, List<Image> images, List<String> warnings)
      throws StorageSystemException {
    if (!map.mayHaveDataPool(namespace.pool())) {
      return images;
    }
    var ids =
        dataPools.of(
            namespace,
            images.stream().map(Image::id).toList(),
            Facts.MOST_ASKED,
            id -> {
              var name = infoById(namespace, id).at("data_pool").textOr("");
              // A pool that is newer than the map is not cached.
              return name.isEmpty()
                  ? Map.of(id, NONE)
                  : map.pool(name).map(pool -> Map.of(id, pool.id())).orElse(Map.of());
            });
    if (ids.size() < images.size()) {
      warnings.add(
          "%d images of %s are assumed to have no data pool until a later scan"
              .formatted(images.size() - ids.size(), namespace.spec()));
    }
    return images.stream()
        .map(it -> it.withDataPool(map.pool(ids.getOrDefault(it.id(), NONE)).orElse(null)))
        .toList();
  }

  /// Returns the data pool for a pool's new images, if it is a different pool.
  Optional<OsdMap.RadosPool> defaultDataPool(OsdMap map, OsdMap.RadosPool pool)
      throws StorageSystemException {
    if (map.mayHaveDataPool(pool)) {
      for (var option : client.ask(client.rbd("config", "pool", "list", pool.name())).each()) {
        if (option.at("name").text().equals("rbd_default_data_pool")) {
          return map.pool(option.at("value").text()).filter(other -> other.id() != pool.id());
        }
      }
    }
    return Optional.empty();
  }

  /// Raises the limits of a command whose time and output grow with the number of images.
  private static HostCommand large(HostCommand command) {
    return command.withTimeout(LISTING).withOutputLimit(1 << 30);
  }

  private List<Image> trashed(Namespace namespace, Answer rows) throws StorageSystemException {
    var names = new LinkedHashMap<String, String>();
    for (var row : rows.each()) {
      names.put(row.at("id").text(), row.at("name").text());
    }
    var sizes =
        trashedSizes.of(
            namespace,
            names.keySet(),
            names.size(),
            id -> {
              var info = infoById(namespace, id);
              return info.isThere() ? Map.of(id, info.at("size").whole()) : Map.of();
            });
    var images = new ArrayList<Image>();
    names.forEach((id, name) -> {
      var size = sizes.get(id);
      if (size != null) {
        images.add(new Image(id, name, size, "", false, true, List.of(), null));
      }
    });
    return images;
  }

  private Answer infoById(Namespace namespace, String id) throws StorageSystemException {
    return askUnlessGone(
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
  Map<String, Instant> snapshotTimes(Listing listing) throws StorageSystemException {
    var images = new LinkedHashMap<String, Image>();
    listing.all().stream()
        .filter(it -> it.isSnapshot() && it.label().createdAt() == null && it.isAddressable())
        .forEach(it -> images.put(it.key(), it.image()));
    var times = new HashMap<String, Instant>();
    snapshotTimes
        .of(
            listing.namespace(),
            images.keySet(),
            Facts.MOST_ASKED,
            key -> snapshotTimes(listing.namespace(), Objects.requireNonNull(images.get(key))))
        .forEach((key, seconds) -> {
          if (seconds != NONE) {
            times.put(key, Instant.ofEpochSecond(seconds));
          }
        });
    return times;
  }

  private Map<String, Long> snapshotTimes(Namespace namespace, Image image) throws StorageSystemException {
    var times = new HashMap<String, Long>();
    for (var row : askUnlessGone(client.rbd("snap", "ls", namespace.spec(image.name()))).each()) {
      times.put(
          image.id() + "." + row.at("id").whole(),
          row.at("timestamp").time().map(Instant::getEpochSecond).orElse(NONE));
    }
    return times;
  }

  /// Returns the size of the objects written since the previous snapshot, by key, from `rbd du`.
  ///
  /// @param warnings receives a message for each image with an invalid object map
  Map<String, Long> written(Namespace namespace, Consumer<String> warnings) throws StorageSystemException {
    var du = client.rbd("du", "--pool", namespace.pool().name(), "--namespace", namespace.name());
    var written = new HashMap<String, Long>();
    var query = large(CephClient.query(du));
    var result = client.run(query);
    SLOW_TO_COUNT
        .matcher(result.stderr())
        .results()
        .map(found -> HumanFormat.sanitize(namespace.spec(found.group(1))))
        .forEach(spec ->
            warnings.accept(
                "%s is slow to measure because its object map is invalid; rebuild it: %s"
                    .formatted(spec, client.typed("rbd", "object-map", "rebuild", spec))));
    for (var row : Answer.parse("rbd", client.output(query, result)).at("images").each()) {
      var snapshot = row.at("snapshot_id");
      written.put(
          row.at("id").text() + (snapshot.isThere() ? "." + snapshot.whole() : ""),
          row.at("used_size").whole());
    }
    return written;
  }

  /// Returns `rbd info`; absent if the image does not exist.
  Answer info(Item item) throws StorageSystemException {
    return askUnlessGone(client.rbd("info", item.spec()));
  }

  /// The addresses of the clients that have an image open for writing.
  List<String> watchers(Item image) throws StorageSystemException {
    var addresses = new ArrayList<String>();
    for (var watcher : client.ask(client.rbd("status", image.spec())).at("watchers").each()) {
      addresses.add(watcher.at("address").text());
    }
    return addresses;
  }

  /// Whether an image is unchanged since a snapshot.
  ///
  /// @param quickly whether to trust the object map instead of checking every object
  boolean isUnchangedSince(Namespace namespace, String image, String snapshot, boolean quickly)
      throws StorageSystemException {
    var diff =
        new ArrayList<>(client.rbd("diff", "--from-snap=" + snapshot, namespace.spec(image)));
    if (quickly) {
      diff.add("--whole-object");
    }
    return client.ask(CephClient.query(diff).withTimeout(LISTING)).each().isEmpty();
  }

  private Answer askUnlessGone(List<String> line) throws StorageSystemException {
    return Answer.parse("rbd", unlessGone(client, CephClient.query(line)).orElse(""));
  }

  private static Optional<String> unlessGone(CephClient host, HostCommand command)
      throws StorageSystemException {
    try {
      return Optional.of(host.expectSuccess(command));
    } catch (NotFound _) {
      return Optional.empty();
    }
  }
}
