package io.lumeo.storage.naming;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Resolves the NBD exports of one pool: `VOLUME`, `VOLUME@SNAPSHOT`, a uuid, or a snapshot's name
/// alone if that is unambiguous. The trash is not exported. Immutable.
public final class NbdExportNameResolver {
  private final Map<String, VolumeRef> byUuid = new HashMap<>();
  private final Map<String, List<VolumeRef>> byName = new HashMap<>();

  public NbdExportNameResolver(List<VolumeRef> volumes) {
    volumes.forEach(volume -> byUuid.put(volume.uuid(), volume));
    for (var volume : volumes) {
      if (!VolumeTags.isInTrash(volume.tags())) {
        for (var name :
            new HashSet<>(
                List.of(volume.uuid(), volume.storedName(), volume.name(), fullName(volume)))) {
          byName.computeIfAbsent(name, _ -> new ArrayList<>()).add(volume);
        }
      }
    }
  }

  /// The volume or snapshot with this export name.
  ///
  /// @throws StorageException.NotFound with the candidates, if the name is ambiguous
  public Optional<VolumeRef> find(String name) throws StorageException.NotFound {
    var found = byName.getOrDefault(name, List.of());
    var volume = found.stream().filter(one -> one.owner() == null).findFirst();
    if (volume.isEmpty() && found.size() > 1) {
      throw new StorageException.NotFound(
          "%s is ambiguous; specify one of: %s"
              .formatted(
                  name,
                  found.stream().map(this::nameOf).sorted().collect(Collectors.joining(", "))));
    }
    return volume.or(() -> found.stream().findFirst());
  }

  /// As [#find], but prefers a snapshot of the same volume as the snapshot with this uuid.
  ///
  /// @throws StorageException.NotFound if the name is ambiguous
  public Optional<VolumeRef> findSibling(String uuid, String name)
      throws StorageException.NotFound {
    var sibling =
        Optional.ofNullable(byUuid.get(uuid))
            .map(VolumeRef::owner)
            .flatMap(owner ->
                byName.getOrDefault(name, List.of()).stream()
                    .filter(one -> owner.equals(one.owner()))
                    .findFirst());
    return sibling.isPresent() ? sibling : find(name);
  }

  /// An unambiguous export name, encoded for the path of an NBD URI.
  public String uriPath(VolumeRef volume) {
    return URLEncoder.encode(nameOf(volume), UTF_8).replace("%40", "@");
  }

  private String nameOf(VolumeRef volume) {
    var name = fullName(volume);
    return volume.owner() == null || byName.getOrDefault(name, List.of()).size() == 1
        ? name
        : volume.uuid();
  }

  private String fullName(VolumeRef volume) {
    return volume.fullName(uuid -> Optional.ofNullable(byUuid.get(uuid)));
  }
}
