package io.lumeo.ceph;

import io.lumeo.commands.Command;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.Words;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/// Asks a cluster what it has. A look costs a few processes for each namespace, however many images
/// that holds. What Ceph says only of one image at a time never changes, and is asked once. Safe
/// for use by several threads.
final class CephReader {
  /// `rbd` opens every image that it lists.
  private static final Duration LISTING = Duration.ofMinutes(10);

  /// `rbd ls --long` says so of an image, goes on, and may end with 0. Mostly something was removed
  /// meanwhile, and the next attempt is whole.
  private static final Pattern SKIPPED =
      Pattern.compile("rbd: error (?:opening|processing image) +(.+?): \\(");

  private static final int LISTINGS = 3;

  private final CephClient client;

  /// By the uuids of the namespaces, then by keys; each look drops what is gone.
  private final Map<String, Map<String, Long>> trashedSizes = new ConcurrentHashMap<>();

  private final Map<String, Map<String, Optional<Instant>>> snapshotTimes =
      new ConcurrentHashMap<>();

  CephReader(CephClient client) {
    this.client = client;
  }

  OsdMap osdMap() throws StorageFailure {
    return OsdMap.of(client.ask(client.ceph("osd", "dump")));
  }

  Figures figures() throws StorageFailure {
    var df = CephClient.query(client.ceph("df"));
    var health = CephClient.query(client.ceph("health", "detail"));
    var host = client.ahead(List.of(df, health));
    return Figures.of(host.ask(df), host.ask(health));
  }

  /// Those of the pools that are looked after.
  List<Namespace> namespaces(OsdMap map) throws StorageFailure {
    var wanted = client.settings().pools();
    for (var name : wanted) {
      if (map.pools().stream().noneMatch(pool -> pool.name().equals(name))) {
        throw new NotFound(
            "Ceph has no pool '%s'; mend 'pools' in the configuration"
                .formatted(Words.printable(name)));
      }
    }
    var found = new ArrayList<Namespace>();
    for (var pool : map.pools()) {
      // rbd would take any other name for an option, or for another spec.
      boolean isAddressable = pool.name().matches("[^-/@][^/@]*");
      if (isAddressable && (wanted.isEmpty() ? pool.holdsImages() : wanted.contains(pool.name()))) {
        found.add(new Namespace(map.fsid(), pool, ""));
        for (var row : client.ask(client.rbd("namespace", "ls", pool.name())).each()) {
          found.add(new Namespace(map.fsid(), pool, row.at("name").text()));
        }
      }
    }
    return found;
  }

  Listing list(Namespace namespace) throws StorageFailure {
    var images = large(CephClient.query(client.rbd("ls", "--long", namespace.spec())));
    var trash = CephClient.query(client.rbd("trash", "ls", namespace.spec()));
    var labels =
        large(
            Command.of(
                client.rados(
                    namespace.pool().name(), namespace.name(), "listomapvals", Label.OBJECT)));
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
                .formatted(Words.printable(namespace.spec(name)))));
    var parsed =
        Label.parse(
            unlessGone(host, labels).orElse(""),
            key ->
                warnings.add(
                    "the label %s in %s cannot be read, so its tags are lost"
                        .formatted(Words.printable(key), namespace.spec())));
    return Listing.of(namespace, all, parsed, warnings, unreadable);
  }

  /// Its time and output grow with the images of a namespace.
  private static Command large(Command command) {
    return command.within(LISTING).keeping(1 << 30);
  }

  private List<Image> trashed(Namespace namespace, Answer rows) throws StorageFailure {
    var known = trashedSizes.getOrDefault(namespace.uuid(), Map.of());
    var sizes = new HashMap<String, Long>();
    var images = new ArrayList<Image>();
    for (var row : rows.each()) {
      var id = row.at("id").text();
      var size = known.get(id);
      if (size == null) {
        var info =
            askUnlessGone(
                client.rbd(
                    "info",
                    "--pool",
                    namespace.pool().name(),
                    "--namespace",
                    namespace.name(),
                    "--image-id",
                    id));
        if (!info.isThere()) {
          continue;
        }
        size = info.at("size").whole();
      }
      sizes.put(id, size);
      images.add(new Image(id, row.at("name").text(), size, "", false, true, List.of()));
    }
    trashedSizes.put(namespace.uuid(), sizes);
    return images;
  }

  /// When the snapshots that others took were taken, by their keys.
  Map<String, Optional<Instant>> snapshotTimes(Listing listing) throws StorageFailure {
    var known = new HashMap<>(snapshotTimes.getOrDefault(listing.namespace().uuid(), Map.of()));
    var times = new HashMap<String, Optional<Instant>>();
    for (var item : listing.all()) {
      if (item.isSnapshot() && item.label().createdAt() == null && item.isAddressable()) {
        if (!known.containsKey(item.key())) {
          for (var row :
              askUnlessGone(client.rbd("snap", "ls", listing.namespace().spec(item.image().name())))
                  .each()) {
            known.put(item.image().id() + "." + row.at("id").whole(), row.at("timestamp").time());
          }
        }
        times.put(item.key(), known.getOrDefault(item.key(), Optional.empty()));
      }
    }
    snapshotTimes.put(listing.namespace().uuid(), times);
    return times;
  }

  /// By keys, the bytes of the objects that were written since the snapshot before: `rbd du`.
  Map<String, Long> written(Namespace namespace) throws StorageFailure {
    var du = client.rbd("du", "--pool", namespace.pool().name(), "--namespace", namespace.name());
    var written = new HashMap<String, Long>();
    for (var row : client.ask(large(CephClient.query(du))).at("images").each()) {
      var snapshot = row.at("snapshot_id");
      written.put(
          row.at("id").text() + (snapshot.isThere() ? "." + snapshot.whole() : ""),
          row.at("used_size").whole());
    }
    return written;
  }

  /// `rbd info`; not there if the image is gone.
  Answer info(Item item) throws StorageFailure {
    return askUnlessGone(client.rbd("info", item.spec()));
  }

  /// The addresses of the clients that have an image open for writing.
  List<String> watchers(Item image) throws StorageFailure {
    var addresses = new ArrayList<String>();
    for (var watcher : client.ask(client.rbd("status", image.spec())).at("watchers").each()) {
      addresses.add(watcher.at("address").text());
    }
    return addresses;
  }

  /// Whether nothing was written to an image since that snapshot.
  ///
  /// @param quickly whether to believe its object map, and not ask every object
  boolean isUnchangedSince(Namespace namespace, String image, String snapshot, boolean quickly)
      throws StorageFailure {
    var diff =
        new ArrayList<>(client.rbd("diff", "--from-snap=" + snapshot, namespace.spec(image)));
    if (quickly) {
      diff.add("--whole-object");
    }
    return client.ask(CephClient.query(diff).within(LISTING)).each().isEmpty();
  }

  private Answer askUnlessGone(List<String> line) throws StorageFailure {
    return Answer.parse("rbd", unlessGone(client, CephClient.query(line)).orElse(""));
  }

  private static Optional<String> unlessGone(CephClient host, Command command)
      throws StorageFailure {
    try {
      return Optional.of(host.expectSuccess(command));
    } catch (NotFound _) {
      return Optional.empty();
    }
  }
}
