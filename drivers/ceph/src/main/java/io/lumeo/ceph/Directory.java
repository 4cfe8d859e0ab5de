package io.lumeo.ceph;

import io.lumeo.storage.StorageSystemException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Caches the location of each volume, so that a change reads only its own images; listing a
/// namespace opens all of them. A location is only a hint: if the uuid is not found there, the
/// namespace is listed. Thread-safe.
final class Directory {
  private final String system;
  private final CephReader reader;

  /// Keyed by namespace uuid.
  private final Map<String, Entries> namespaces = new HashMap<>();

  /// @param places the location of each volume
  private record Entries(Namespace namespace, Map<String, Place> places) {}

  /// @param path as [Item#path]; empty if `rbd` does not find it by that
  private record Place(String path) {
    static Place of(Item item) {
      return new Place(item.isFoundByPath() ? item.path() : "");
    }

    Place renamed(String from, String to) {
      return path.equals(from) || path.startsWith(from + "@")
          ? new Place(to + path.substring(from.length()))
          : this;
    }
  }

  Directory(String system, CephReader reader) {
    this.system = system;
    this.reader = reader;
  }

  /// Reads the namespaces that are or contain these uuids, in order, each with only the requested
  /// images.
  List<Listing> read(OsdMap map, List<String> uuids) throws StorageSystemException {
    var wanted = new LinkedHashMap<Namespace, List<String>>();
    for (var uuid : uuids) {
      var namespace = namespaceOf(map, uuid);
      if (namespace.isEmpty()) {
        return list(map, uuids);
      }
      wanted.computeIfAbsent(namespace.get(), _ -> new ArrayList<>()).add(uuid);
    }
    var listings = new ArrayList<Listing>();
    for (var entry : wanted.entrySet()) {
      var namespace = entry.getKey();
      var listing = reader.read(map, namespace, paths(namespace, entry.getValue()));
      var images = listing.all().stream().map(it -> it.image().name()).collect(Collectors.toSet());
      listings.add(
          entry.getValue().stream().allMatch(listing::has)
              ? listing.beside(name -> hasName(namespace, name, images))
              : list(map, namespace));
    }
    return listings;
  }

  /// Like [#read], but with all images. Other namespaces are searched only for uncached uuids.
  List<Listing> list(OsdMap map, List<String> uuids) throws StorageSystemException {
    var listings = new LinkedHashMap<Namespace, Listing>();
    for (var uuid : uuids) {
      var known = namespaceOf(map, uuid);
      if (known.isEmpty() || !listings.containsKey(known.get())) {
        var listing = known.isEmpty() ? search(map, uuid) : list(map, known.get());
        listings.put(listing.namespace(), listing);
      }
    }
    return List.copyOf(listings.values());
  }

  /// Returns the namespaces that are or contain these uuids.
  List<Namespace> namespaces(OsdMap map, List<String> uuids) throws StorageSystemException {
    var found = new LinkedHashSet<Namespace>();
    for (var uuid : uuids) {
      var known = namespaceOf(map, uuid);
      found.add(known.isEmpty() ? search(map, uuid).namespace() : known.get());
    }
    return List.copyOf(found);
  }

  private Listing search(OsdMap map, String uuid) throws StorageSystemException {
    for (var namespace : reader.namespaces(map, _ -> {})) {
      var listing = list(map, namespace);
      if (listing.has(uuid)) {
        return listing;
      }
    }
    throw Listing.gone(uuid, system);
  }

  /// Lists one namespace and updates the cache.
  Listing list(OsdMap map, Namespace namespace) throws StorageSystemException {
    var listing = reader.list(map, namespace);
    var places = new HashMap<String, Place>();
    listing.volumes().forEach(item -> places.put(item.uuid(), Place.of(item)));
    synchronized (this) {
      namespaces.put(namespace.uuid(), new Entries(namespace, places));
    }
    return listing;
  }

  /// Updates the cache with the effects of a plan.
  synchronized void follow(List<Step> steps) {
    for (var step : steps) {
      var places = placesOf(step.namespace());
      switch (step.action()) {
        case LABEL -> Label.of(step.value()).ifPresent(label -> place(places, step.path(), label));
        case RENAME -> places.replaceAll((_, it) -> it.renamed(step.path(), step.value()));
        case REMOVE -> places.values().removeIf(it -> it.path().equals(step.path()));
        default -> {}
      }
    }
  }

  private static void place(Map<String, Place> places, String path, Label label) {
    if (label.hidden()) {
      places.values().removeIf(it -> it.path().equals(path));
    } else if (label.uuid() != null) {
      places.put(label.uuid(), new Place(path));
    }
  }

  /// Returns the namespace in which the uuid was last seen.
  synchronized Optional<Namespace> namespaceOf(OsdMap map, String uuid) {
    return namespaces.entrySet().stream()
        .filter(it -> it.getKey().equals(uuid) || it.getValue().places().containsKey(uuid))
        .findFirst()
        .flatMap(it -> it.getValue().namespace().in(map))
        .or(() -> reader.dataPool(map, uuid));
  }

  private synchronized List<String> paths(Namespace namespace, Collection<String> uuids) {
    return uuids.stream()
        .map(placesOf(namespace.uuid())::get)
        .filter(Objects::nonNull)
        .map(Place::path)
        .filter(path -> !path.isEmpty())
        .toList();
  }

  /// @param read the images that were just read, whose cached names are ignored
  private synchronized boolean hasName(Namespace namespace, String name, Set<String> read) {
    return placesOf(namespace.uuid()).values().stream()
        .anyMatch(it -> it.path().equals(name) && !read.contains(name));
  }

  private Map<String, Place> placesOf(String namespace) {
    var entries = namespaces.get(namespace);
    return entries == null ? new HashMap<>() : entries.places();
  }
}
