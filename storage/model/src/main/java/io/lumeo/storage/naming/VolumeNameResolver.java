package io.lumeo.storage.naming;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.SpellingSuggester;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Resolves names in the inventory of one system, and gives each object its [StorageAddress].
///
/// A name is the [path][StorageAddress#path] of an address (`home`, `vg0/home`, `vg0/thin/home`,
/// `home@monday`), a device (`/dev/vg0/home`) or a UUID. A volume takes precedence over a snapshot
/// of the same name. Only [#trashed] searches the trash.
///
/// Every lookup throws [StorageException.NotFound] if nothing matches, and
/// [StorageException.Refused] with the candidates if the name is ambiguous.
///
/// Thread-safe.
public final class VolumeNameResolver {
  private static final String DEV_PREFIX = "/dev/";
  private static final int MAX_SUGGESTIONS = 5;

  private final Inventory inventory;
  private final String system;
  private final String systemName;
  private final Supplier<List<String>> otherSystems;

  /// Null if snapshots can be selected only by name.
  private final @Nullable Supplier<SnapshotSelector> selector;

  /// Built lazily; a listing looks up the origin of every snapshot.
  private volatile @Nullable Map<String, Volume> byUuid;

  /// Creates a resolver for this inventory.
  ///
  /// @param system the SYSTEM of the addresses it prints; empty for the default system
  /// @param systemName the system's name in messages
  /// @param otherSystems the SYSTEMs to suggest; called only when a name is not found
  public VolumeNameResolver(
      Inventory inventory, String system, String systemName, Supplier<List<String>> otherSystems) {
    this(inventory, system, systemName, otherSystems, null);
  }

  private VolumeNameResolver(
      Inventory inventory,
      String system,
      String systemName,
      Supplier<List<String>> otherSystems,
      @Nullable Supplier<SnapshotSelector> selector) {
    this.selector = selector;
    this.inventory = inventory;
    this.system = system;
    this.systemName = systemName;
    this.otherSystems = otherSystems;
  }

  /// A resolver that suggests no other system.
  public VolumeNameResolver(Inventory inventory, String system, String systemName) {
    this(inventory, system, systemName, List::of);
  }

  /// A resolver whose messages use `system`, or the inventory's name if that is empty.
  public VolumeNameResolver(Inventory inventory, String system) {
    this(inventory, system, system.isEmpty() ? inventory.system() : system);
  }

  /// A resolver for the default system.
  public VolumeNameResolver(Inventory inventory) {
    this(inventory, "");
  }

  /// A copy that also resolves [SnapshotSelector] expressions: `home@latest`, `home@yesterday`.
  ///
  /// @param now called only for a name with `@`, since loading a time zone is slow
  public VolumeNameResolver withTimeSelection(Supplier<ZonedDateTime> now) {
    var byName = new VolumeNameResolver(inventory, system, systemName, otherSystems);
    return new VolumeNameResolver(
        inventory, system, systemName, otherSystems, () -> new SnapshotSelector(byName, now.get()));
  }

  public Inventory inventory() {
    return inventory;
  }

  /// The SYSTEM of the addresses it prints; empty for the default system.
  public String system() {
    return system;
  }

  /// The system's name in messages.
  public String systemName() {
    return systemName;
  }

  /// Resolves a volume that is not a snapshot. An incomplete copy counts as both a volume and a
  /// snapshot.
  ///
  /// @throws StorageException if the name is unknown or ambiguous
  public Volume volume(String name) throws StorageException {
    return find("volume", name, volume -> !volume.isSnapshot() || volume.isIncompleteCopy());
  }

  /// Resolves a snapshot.
  ///
  /// @throws StorageException if the name is unknown or ambiguous
  public Volume snapshot(String name) throws StorageException {
    return selector != null && name.contains("@")
        ? selector.get().select(name)
        : find("snapshot", name, volume -> volume.isSnapshot() || volume.isIncompleteCopy());
  }

  /// Resolves a volume or a snapshot.
  ///
  /// @throws StorageException if the name is unknown or ambiguous
  public Volume volumeOrSnapshot(String name) throws StorageException {
    return volumeOrSnapshot(name, "volume");
  }

  /// Resolves a volume or a snapshot where the name could also mean another kind of object.
  ///
  /// @param noun the kind of object, for error messages
  /// @throws StorageException if the name is unknown or ambiguous
  public Volume volumeOrSnapshot(String name, String noun) throws StorageException {
    return selector != null && name.contains("@") ? snapshot(name) : find(noun, name, _ -> true);
  }

  /// Resolves an item in the trash by its former or current name.
  ///
  /// @throws StorageException if the name is not in the trash or is ambiguous
  public Volume trashed(String name) throws StorageException {
    var found = matches(name, VolumeNameResolver::isTrashed);
    if (found.isEmpty()) {
      throw new StorageException.NotFound(
          "%s is not in the trash of %s".formatted(HumanFormat.sanitize(name), systemName()));
    }
    boolean areDistinct =
        found.stream().map(this::formerAddress).distinct().count() == found.size();
    return requireOne(name, found, areDistinct ? this::formerAddress : this::address, Volume::uuid);
  }

  /// `VOLUME@SNAPSHOT` as the trash lists it, if the snapshot's volume still exists.
  private StorageAddress formerAddress(Volume trashed) {
    var former = VolumeTags.trashedNameIn(trashed.tags()).orElseThrow();
    return ownerName(trashed)
        .map(owner -> new StorageAddress(system, owner + "@" + former))
        .orElseGet(() -> address(trashed));
  }

  /// Resolves a pool.
  ///
  /// @throws StorageException if the name is unknown or ambiguous
  public Pool pool(String name) throws StorageException {
    return pool(name, "pool", _ -> true);
  }

  /// Resolves a pool among those that the filter accepts.
  ///
  /// @param noun the kind of pool, for error messages
  /// @throws StorageException if the name is unknown or ambiguous
  public Pool pool(String name, String noun, Predicate<Pool> filter) throws StorageException {
    var candidates = inventory.pools().stream().filter(filter).toList();
    var found = poolsNamed(name, candidates);
    if (found.isEmpty()) {
      throw notFound(
          noun,
          name,
          candidates.stream().flatMap(pool -> Stream.of(inventory.nameOf(pool), pool.name())));
    }
    return requireOne(name, found, this::address, Pool::uuid);
  }

  /// Whether some pool has this name.
  public boolean isPool(String name) {
    return !poolsNamed(name, inventory.pools()).isEmpty();
  }

  /// Whether some volume or snapshot outside the trash has this name.
  public boolean isVolumeOrSnapshot(String name) {
    return !matches(name, volume -> !isTrashed(volume)).isEmpty();
  }

  /// Whether something in the trash has or had this name.
  public boolean isInTrash(String name) {
    return !matches(name, VolumeNameResolver::isTrashed).isEmpty();
  }

  /// The replicated snapshots, excluding the trash, whose source volume has this name.
  public List<Volume> copiesOf(String name) {
    return inventory.volumes().stream()
        .filter(copy -> (copy.isSnapshot() || copy.isIncompleteCopy()) && !isTrashed(copy))
        .filter(copy ->
            (VolumeTags.copySourceIn(copy.tags()).isPresent() && belongsTo(copy, name))
                || VolumeTags.copiedFromIn(copy.tags())
                    .filter(from -> from.endsWith("/" + name) || from.endsWith(":" + name))
                    .isPresent())
        .toList();
  }

  /// The origin volume of a snapshot.
  ///
  /// @throws StorageException.NotFound if it is deleted or in the trash
  public Volume origin(Volume snapshot) throws StorageException {
    var name = address(snapshot).quoted();
    var origin =
        anyOrigin(snapshot)
            .orElseThrow(() ->
                new StorageException.NotFound(
                    Message.of("the origin volume of %s has been deleted", name)));
    var former = VolumeTags.trashedNameIn(origin.tags());
    if (former.isEmpty()) {
      return origin;
    }
    boolean isUnique = matches(former.get(), VolumeNameResolver::isTrashed).size() == 1;
    throw new StorageException.NotFound(
        Message.of("the origin volume of %s is in the trash", name),
        restoreRemedy(isUnique ? former.get() : origin.uuid()));
  }

  private Remedy restoreRemedy(String name) {
    return RemedyAction.RESTORE_FROM_TRASH
        .of(new StorageAddress(system, name))
        .withInstruction("restore it first with '{command}'");
  }

  public static boolean isTrashed(Volume volume) {
    return VolumeTags.trashedNameIn(volume.tags()).isPresent();
  }

  /// The address to print. It leaves out the pool where the system has only one.
  public StorageAddress address(Volume volume) {
    return new StorageAddress(
        system, inventory.pools().size() == 1 ? fullName(volume) : pathWithPool(volume));
  }

  /// Returns the name qualified by its root pool: `vg0/home` or `vg0/home@monday`.
  public String pathWithPool(Volume volume) {
    return inventory
            .pool(volume.pool())
            .map(pool -> inventory.rootPool(pool).name() + "/")
            .orElse("")
        + fullName(volume);
  }

  /// Returns the name of a snapshot's volume: `home` of `home@monday`, also for a copy. Empty for a
  /// volume, and for a snapshot of a deleted one.
  public Optional<String> ownerName(Volume snapshot) {
    return snapshot.ref().ownerName(this::ref);
  }

  /// As [#snapshot], but prefers the snapshot of `volume` that has this name.
  ///
  /// @throws StorageException if the name is unknown or ambiguous
  public Volume snapshotOf(Volume volume, String name) throws StorageException {
    var own =
        matches(
            name,
            one ->
                one.isSnapshot()
                    && !isTrashed(one)
                    && one.pool().equals(volume.pool())
                    && volume.uuid().equals(one.origin()));
    return own.size() == 1 ? own.getFirst() : snapshot(name);
  }

  public StorageAddress address(Pool pool) {
    return new StorageAddress(system, inventory.nameOf(pool));
  }

  private String fullName(Volume volume) {
    return isTrashed(volume) ? volume.name() : volume.ref().fullName(this::ref);
  }

  private Optional<VolumeRef> ref(String uuid) {
    return Optional.ofNullable(byUuid().get(uuid)).map(Volume::ref);
  }

  /// The origin of a snapshot or clone, even if it is in the trash.
  public Optional<Volume> anyOrigin(Volume volume) {
    var uuid = volume.origin();
    return uuid == null ? Optional.empty() : Optional.ofNullable(byUuid().get(uuid));
  }

  private Map<String, Volume> byUuid() {
    var index = byUuid;
    if (index == null) {
      index = HashMap.newHashMap(inventory.volumes().size());
      for (var volume : inventory.volumes()) {
        index.putIfAbsent(volume.uuid(), volume);
      }
      byUuid = index;
    }
    return index;
  }

  private Volume find(String noun, String name, Predicate<Volume> filter) throws StorageException {
    var live = filter.and(volume -> !isTrashed(volume));
    var found = matches(name, live);
    if (!found.isEmpty()) {
      return requireOne(name, found, this::address, Volume::uuid);
    }
    if (isInTrash(name) && matches(name, volume -> !isTrashed(volume)).isEmpty()) {
      throw new StorageException.NotFound(
          "%s on %s is in the trash".formatted(HumanFormat.sanitize(name), systemName()),
          restoreRemedy(name));
    }
    var other = describeMismatch(name, noun);
    if (other.isPresent()) {
      throw new StorageException.NotFound(
          "%s on %s is %s".formatted(HumanFormat.sanitize(name), systemName(), other.get()));
    }
    throw notFound(
        noun, name, inventory.volumes().stream().filter(live).flatMap(this::suggestionNames));
  }

  private Optional<String> describeMismatch(String name, String noun) {
    var others = matches(name, volume -> !isTrashed(volume));
    if (!others.isEmpty()) {
      return Optional.of(
          "a %s, not a %s".formatted(others.getFirst().isSnapshot() ? "snapshot" : "volume", noun));
    }

    return isPool(name) ? Optional.of("a pool, not a " + noun) : Optional.empty();
  }

  private Stream<String> suggestionNames(Volume volume) {
    return Stream.of(inventory.nameOf(volume), volume.name());
  }

  private List<Volume> matches(String name, Predicate<Volume> filter) {
    var path = stripDevPrefix(name);
    var found =
        inventory.volumes().stream()
            .filter(filter)
            .filter(volume -> matchesPath(volume, path))
            .toList();
    if (name.startsWith(DEV_PREFIX)) {
      return preferred(found, volume -> inventory.nameOf(volume).equals(path));
    }
    if (path.contains("@")) {
      // A new volume wins over one in the trash that had its name.
      return preferred(
          preferred(found, volume -> ownerName(volume).isPresent()),
          volume -> pathWithPool(volume).equals(path));
    }
    var pool = path.substring(0, path.lastIndexOf('/') + 1);
    var inPool =
        preferred(found, volume -> inventory.nameOf(volume).equals(pool + volume.storedName()));
    return inPool.stream().map(Volume::pool).distinct().count() == 1 || !pool.isEmpty()
        ? preferred(inPool, volume -> volume.ref().owner() == null)
        : inPool;
  }

  private boolean matchesPath(Volume volume, String path) {
    int at = path.lastIndexOf('@');
    if (at < 0) {
      return hasPlainName(volume, path);
    }
    return hasName(volume, path.substring(at + 1)) && belongsTo(volume, path.substring(0, at));
  }

  /// Whether `path` is `[POOL/]VOLUME` of a snapshot. POOL is that of the snapshot: a copy is not
  /// in the pool of its volume.
  private boolean belongsTo(Volume snapshot, String path) {
    var owner = snapshot.ref().owner();
    int slash = path.lastIndexOf('/');
    var name = path.substring(slash + 1);
    if (owner == null || owner.equals(path)) {
      return owner != null;
    }
    var origin = anyOrigin(snapshot);
    return (ownerName(snapshot).filter(name::equals).isPresent()
            || origin.filter(volume -> hasName(volume, name)).isPresent())
        && (slash < 0 || poolNames(snapshot).contains(path.substring(0, slash)));
  }

  private boolean hasPlainName(Volume volume, String path) {
    int slash = path.lastIndexOf('/');
    return volume.uuid().equals(path)
        || (hasName(volume, path.substring(slash + 1))
            && (slash < 0 || poolNames(volume).contains(path.substring(0, slash))));
  }

  private static boolean hasName(Volume volume, String name) {
    return volume.name().equals(name)
        || volume.storedName().equals(name)
        || VolumeTags.trashedNameIn(volume.tags()).filter(name::equals).isPresent();
  }

  /// `thin`, `vg0/thin` and `vg0` for a volume in `vg0/thin`.
  private List<String> poolNames(Volume volume) {
    var names = new ArrayList<String>();
    for (var pool = inventory.pool(volume.pool());
        pool.isPresent();
        pool = pool.map(Pool::parent).flatMap(inventory::pool)) {
      names.add(pool.get().name());
      names.add(inventory.nameOf(pool.get()));
    }
    return names;
  }

  private List<Pool> poolsNamed(String name, List<Pool> candidates) {
    var path = stripDevPrefix(name);
    Predicate<Pool> exact = pool -> pool.uuid().equals(path) || inventory.nameOf(pool).equals(path);
    return preferred(
        candidates.stream().filter(exact.or(pool -> pool.name().equals(path))).toList(), exact);
  }

  private static <T> List<T> preferred(List<T> found, Predicate<T> exact) {
    var best = found.stream().filter(exact).toList();
    return best.isEmpty() ? found : best;
  }

  private static String stripDevPrefix(String name) {
    return name.startsWith(DEV_PREFIX) ? name.substring(DEV_PREFIX.length()) : name;
  }

  /// Offers uuids where addresses do not tell the candidates apart: two volume groups may have the
  /// same name, and the snapshot of a deleted volume has only its own.
  private <T> T requireOne(
      String name, List<T> found, Function<T, StorageAddress> address, Function<T, String> uuid)
      throws StorageException {
    if (found.size() == 1) {
      return found.getFirst();
    }
    var addresses = found.stream().map(address).toList();
    var unusable = new HashSet<>(Set.of(new StorageAddress(system, name)));
    var seen = new HashSet<StorageAddress>();
    addresses.stream().filter(one -> !seen.add(one)).forEach(unusable::add);
    var choices =
        found.stream()
            .map(each ->
                unusable.contains(address.apply(each))
                    ? new StorageAddress(system, uuid.apply(each))
                    : address.apply(each))
            .toList();
    throw new StorageException.Refused(
        "%s is ambiguous on %s; specify one of: %s"
            .formatted(
                HumanFormat.sanitize(name),
                systemName(),
                choices.stream().map(StorageAddress::quoted).collect(Collectors.joining(", "))));
  }

  private StorageException notFound(String noun, String name, Stream<String> known) {
    var path = stripDevPrefix(name);
    var others = otherSystems.get();
    var suggestion =
        others.contains(name)
            ? Optional.of(new StorageAddress(name, ""))
            : SpellingSuggester.suggest(path.substring(path.lastIndexOf('@') + 1), known.toList())
                .map(similar -> suggestedAddress(path, similar));
    var hint =
        suggestion
            .map(address -> "did you mean %s?".formatted(address.quoted()))
            .orElseGet(() -> listingHint(noun, others));
    return new StorageException.NotFound(
        "%s %s does not exist on %s; %s"
            .formatted(noun, HumanFormat.sanitize(name), systemName(), hint));
  }

  /// For `VOLUME@SNAPSHOT`, the suggestion names the volume too, which may be another one.
  private StorageAddress suggestedAddress(String path, String similar) {
    int at = path.lastIndexOf('@');
    var snapshots =
        inventory.volumes().stream()
            .filter(it -> at >= 0 && it.isSnapshot() && !isTrashed(it) && hasName(it, similar))
            .toList();
    return preferred(snapshots, it -> belongsTo(it, path.substring(0, at))).stream()
        .findFirst()
        .map(this::address)
        .orElseGet(() -> new StorageAddress(system, similar));
  }

  private String listingHint(String noun, List<String> others) {
    var hint = "list the %ss to see their names".formatted(noun);
    var prefixes =
        others.stream()
            .filter(other -> !other.equals(systemName))
            .limit(MAX_SUGGESTIONS)
            .map(other -> "'" + new StorageAddress(other, "") + "'")
            .collect(Collectors.joining(", "));
    return prefixes.isEmpty()
        ? hint
        : "%s; for another system, add its prefix (%s)".formatted(hint, prefixes);
  }
}
