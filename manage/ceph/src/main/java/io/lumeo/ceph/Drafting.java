package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.storage.Change;
import io.lumeo.storage.Draft;
import io.lumeo.storage.Json;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Plan;
import io.lumeo.storage.PlanId;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.AlreadyExists;
import io.lumeo.storage.StorageFailure.InvalidArgument;
import io.lumeo.storage.StorageFailure.OutOfSpace;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Units;
import io.lumeo.storage.Words;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds the plan of one change, as seen from one of its namespaces. Its texts are
/// [String#formatted] formats.
@SuppressWarnings("AnnotateFormatMethod")
final class Drafting {
  private static final Pattern NAME =
      Pattern.compile("(?!\\.\\.?$)[A-Za-z0-9+_.][A-Za-z0-9+_.-]{0,126}");
  private static final Pattern TAG = Pattern.compile("[A-Za-z0-9+_.:/=@-]{1,255}");

  private final PlanId id;
  private final CephClient client;
  private final Listing listing;
  private final Sheet sheet;

  /// What all namespaces of a plan write on.
  private static final class Sheet {
    final String inspectorTag;
    final List<Listing> listings;
    final List<String> preconditions = new ArrayList<>();
    final List<Plan.Step> shown = new ArrayList<>();
    final List<Step> steps = new ArrayList<>();
    final List<String> expected = new ArrayList<>();
    final List<String> notes = new ArrayList<>();
    final SortedSet<String> volumes = new TreeSet<>();
    final Set<String> newSpecs = new HashSet<>();
    final List<Item> touched = new ArrayList<>();
    int temporaryNames;

    Sheet(String inspectorTag, List<Listing> listings) {
      this.inspectorTag = inspectorTag;
      this.listings = listings;
    }
  }

  /// @param listings that of the plan's own namespace first
  Drafting(PlanId id, CephClient client, String inspectorTag, List<Listing> listings) {
    this(id, client, listings.getFirst(), new Sheet(inspectorTag, listings));
  }

  private Drafting(PlanId id, CephClient client, Listing listing, Sheet sheet) {
    this.id = id;
    this.client = client;
    this.listing = listing;
    this.sheet = sheet;
  }

  /// The same plan from the namespace of that volume.
  Drafting at(String uuid) {
    var other = sheet.listings.stream().filter(it -> it.has(uuid)).findFirst().orElse(listing);
    return new Drafting(id, client, other, sheet);
  }

  PlanId id() {
    return id;
  }

  CephClient client() {
    return client;
  }

  /// See [Locks#inspectorTag].
  String inspectorTag() {
    return sheet.inspectorTag;
  }

  Listing listing() {
    return listing;
  }

  String spec(String path) {
    return listing.namespace().spec(path);
  }

  Step.Target target(String path) {
    return new Step.Target(listing.namespace().uuid(), path);
  }

  // --- guards

  /// What the plan changes or reads.
  Item touch(String uuid) throws StorageFailure {
    var item = listing.get(uuid);
    sheet.volumes.add(uuid);
    sheet.touched.add(item);
    return require(item);
  }

  private Item require(Item item) {
    sheet.preconditions.add("'%s' is %s".formatted(item.name(), item.uuid()));
    return item;
  }

  /// The same of what Ceph's programs are to find by its name.
  Item usable(String uuid) throws StorageFailure {
    var item = touch(uuid);
    if (item.image().inCephsTrash()) {
      OwnTags.checkNotInTrash(item.tags());
    }
    return item;
  }

  /// The same of an image that is to be written.
  Item writable(String uuid) throws StorageFailure {
    var item = touch(uuid);
    OwnTags.checkNotInTrash(item.tags());
    if (item.isSnapshot()) {
      throw new Refused(
          "'%s' is a snapshot, which Ceph keeps as it is; make a clone of it"
              .formatted(item.name()));
    }
    return item;
  }

  /// As in other systems a name is unique in its pool, although Ceph's snapshots need not be.
  ///
  /// @param owner what may have it already, or null
  void claim(String name, @Nullable Item owner) throws StorageFailure {
    if (!NAME.matcher(name).matches()) {
      throw new InvalidArgument(
          "'%s' is not a volume name; use 1 to 127 letters, digits, '+', '_', '.' and '-', not starting with '-'"
              .formatted(Words.printable(name)));
    }
    if (!sheet.newSpecs.add(spec(name)) || listing.hasName(name, owner)) {
      throw new AlreadyExists(
          "%s has a volume or snapshot '%s' already; choose another name"
              .formatted(listing.namespace().spec(), name));
    }
    sheet.preconditions.add("no volume is called '%s'".formatted(name));
  }

  static void checkTags(Collection<String> tags) throws InvalidArgument {
    for (var tag : tags) {
      if (!TAG.matcher(tag).matches()) {
        throw new InvalidArgument(
            "'%s' cannot be a tag: use 1 to 255 letters, digits and +_.:/=@-"
                .formatted(Words.printable(tag)));
      }
    }
  }

  static void checkSize(long bytes) throws InvalidArgument {
    if (bytes <= 0 || bytes % Units.SECTOR_BYTES != 0) {
      throw new InvalidArgument(
          "a volume cannot have %d bytes; give a positive multiple of 512".formatted(bytes));
    }
  }

  // --- what is new

  /// A name that only this plan has. So a plan that was cut knows what it has made, and nothing
  /// appears under its real name before it has its label.
  String temporaryName() {
    return "lumeo-new-" + id.brief() + "-" + ++sheet.temporaryNames;
  }

  /// The label of what is to be called `name`.
  ///
  /// @param origin the uuid of what it is made from, or null
  Label newLabel(String name, Collection<String> tags, @Nullable String origin)
      throws StorageFailure {
    claim(name, null);
    checkTags(tags);
    var all = new TreeSet<>(tags);
    all.remove(Item.PROTECTED);
    all.add(OwnTags.MANAGED);
    all.add(OwnTags.run(id));
    if (origin != null) {
      all.add(OwnTags.origin(origin));
    }
    var uuid = UUID.nameUUIDFromBytes((id + "/" + spec(name)).getBytes(UTF_8)).toString();
    sheet.volumes.add(uuid);
    return new Label(all, uuid, null, id.moment(), false);
  }

  // --- steps

  /// @param path a temporary one
  void make(String title, String path, List<String> arguments) {
    step(
        title,
        new Step(
            Step.Action.MAKE,
            List.of(target(path)),
            "",
            "",
            arguments,
            removal(client, spec(path))));
  }

  /// Labels what [#make] has made.
  void labelNew(String path, String name, Label label) {
    var text = Json.text(label);
    step(
        "change the tags of '%s'".formatted(name),
        new Step(
            Step.Action.LABEL,
            List.of(target(path)),
            "",
            text,
            labels("setomapval", Step.NEW_KEY, text),
            labels("rmomapkey", Step.NEW_KEY)));
  }

  /// Labels what [#make] has made, and gives it its name. An image is not taken back after that:
  /// somebody may have written to it.
  void publish(String path, String name, Label label) {
    labelNew(path, name, label);
    rename(path, "", "give '%s' its name".formatted(name), name, path.contains("@"));
  }

  void label(Item item, Label label) {
    var text = Json.text(label);
    step(
        "change the tags of '%s'".formatted(item.name()),
        new Step(
            Step.Action.LABEL,
            List.of(target(item.path())),
            item.key(),
            text,
            labels("setomapval", item.key(), text),
            labels("setomapval", item.key(), Json.text(item.label()))));
  }

  private List<String> labels(String verb, String... arguments) {
    return client.rados(
        listing.namespace(),
        Stream.concat(Stream.of(verb, Label.OBJECT), Stream.of(arguments)).toArray(String[]::new));
  }

  /// Gives it another name, and other tags if they differ.
  void relabel(Item item, String name, SortedSet<String> tags) throws StorageFailure {
    var was = item.label();
    if (was.name() != null) {
      label(item, new Label(tags, was.uuid(), name, was.createdAt(), false));
      return;
    }
    if (!tags.equals(was.tags())) {
      label(item, was.withTags(tags));
    }
    renameInCeph(item, name);
  }

  void renameInCeph(Item item, String name) throws StorageFailure {
    var _ = item.spec();
    rename(item.path(), item.key(), "rename '%s' to '%s'".formatted(item.name(), name), name, true);
  }

  private void rename(String path, String key, String title, String name, boolean isUndoable) {
    var to = path.substring(0, path.indexOf('@') + 1) + name;
    step(
        title,
        new Step(
            Step.Action.RENAME,
            List.of(target(path)),
            key,
            to,
            renaming(path, to),
            isUndoable ? renaming(to, path) : List.of()));
  }

  private List<String> renaming(String from, String to) {
    return from.contains("@")
        ? client.rbd("snap", "rename", spec(from), spec(to))
        : client.rbd("rename", spec(from), spec(to));
  }

  /// What clones still read stays, unseen, until the last of them is gone.
  static List<String> removal(CephClient client, String spec) {
    return spec.contains("@")
        ? client.rbd("snap", "rm", "--no-progress", spec)
        : client.rbd("rm", "--no-progress", "--rbd-move-parent-to-trash-on-remove=true", spec);
  }

  /// A step on what is there, which nothing takes back.
  void step(String title, Step.Action action, Item item, Object value, List<String> arguments) {
    step(
        title,
        new Step(
            action,
            List.of(target(item.path())),
            item.key(),
            value.toString(),
            arguments,
            List.of()));
  }

  void step(String title, Step step) {
    sheet.steps.add(step);
    sheet.shown.add(new Plan.Step(title, step.arguments(), step.undo()));
  }

  // --- words

  void expect(String words, Object... values) {
    sheet.expected.add(words.formatted(values));
  }

  void note(String words, Object... values) {
    sheet.notes.add(words.formatted(values));
  }

  /// @throws OutOfSpace if the pool is full and a step would wait for room
  Draft<Step> finish(String system, Change change, long sequence) throws OutOfSpace {
    var namespace = listing.namespace();
    if (!(change instanceof Change.ExtendPoolData)) {
      checkRoom();
    }
    var plan =
        new Plan(
            id.text(),
            system,
            change,
            namespace.uuid(),
            sequence,
            List.copyOf(sheet.preconditions),
            List.copyOf(sheet.shown),
            List.copyOf(sheet.expected),
            List.copyOf(sheet.notes));
    return new Draft<>(plan, sheet.volumes, sheet.steps);
  }

  /// Labels and names are in an image's own pool, and only what it holds is in its data pool.
  private void checkRoom() throws OutOfSpace {
    var actions =
        sheet.steps.stream().map(Step::action).filter(it -> it != Step.Action.REMOVE).toList();
    var written = new ArrayList<OsdMap.RadosPool>();
    if (!actions.isEmpty()) {
      sheet.listings.forEach(it -> written.add(it.namespace().pool()));
    }
    if (!Set.of(Step.Action.LABEL, Step.Action.RENAME, Step.Action.PROTECT, Step.Action.RESTORE)
        .containsAll(actions)) {
      sheet.touched.stream()
          .map(item -> item.image().dataPool())
          .filter(Objects::nonNull)
          .forEach(written::add);
    }
    for (var pool : written) {
      if (pool.isFull()) {
        throw new OutOfSpace(
            "the pool %s is full, and Ceph only removes there; raise its quota, add an OSD, or delete a snapshot with --now"
                .formatted(pool.name()),
            0);
      }
    }
  }
}
