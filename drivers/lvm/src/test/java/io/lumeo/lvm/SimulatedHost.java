package io.lumeo.lvm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.helper.CommandAllowlist;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/// An in-memory host with one volume group. It simulates the observed behavior of LVM and the file
/// system tools, and knows nothing of plans.
///
/// A [InjectedFault] makes the n-th command fail, hang, be killed or print garbage.
public final class SimulatedHost implements CommandRunner {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  public static final long EXTENT = 4L << 20;
  public static final String GROUP = "vg";
  public static final String GROUP_UUID = "GroupU-0000-0000-0000-0000-0000-000001";

  /// A failure mode of a command.
  public enum InjectedFault {
    FAILS,
    FAILS_AFTER_EFFECT,
    HANGS,
    HANGS_HAVING_DONE_IT,
    HANGS_IN_THE_KERNEL,
    UNREACHABLE,
    UNREACHABLE_HAVING_DONE_IT,
    NOT_STARTED,
    GARBAGE,
    KILLS_US,
    KILLS_US_HAVING_DONE_IT
  }

  /// Simulates the death of the process that runs the plan.
  public static final class SimulatedCrash extends Error {
    private static final long serialVersionUID = 1;
  }

  public static final class LogicalVolume {
    public final String uuid;
    public String name;
    public long extents;

    /// Where it begins on the first device.
    public long place;

    public long metadataExtents;

    /// What [#overwrite] has copied into a snapshot's store.
    long copiedBytes;

    /// The usage of its file system; 0 for a half of 8 KiB.
    public long usedBytes;

    Instant createdAt = Instant.EPOCH;

    /// Of a snapshot's store.
    public long chunkBytes = 4096;

    /// How often LVM has changed what is in a pool.
    public long transaction = 1;

    String pool = "";
    public String origin = "";
    public String kind;
    public boolean active = true;
    public boolean open;
    public boolean skip;
    public boolean readOnly;
    public boolean hidden;
    public boolean merging;
    public boolean invalid;
    public boolean monitored;
    public String discards = "passdown";
    public boolean zeroes = true;
    boolean errorsWhenFull;
    public String profile = "";
    public String data = "10.00";
    public String metadata = "10.00";
    public String health = "";
    public boolean checkNeeded;
    String content = "";
    public long contentBytes;
    public String mount = "";
    public boolean mountedReadOnly;
    boolean damaged;

    /// For an encrypted volume: its inner content, mapping name and mapped size.
    String inside = "";

    String unlockedAs = "";
    long shownBytes;

    /// Whether the allocation policy is contiguous.
    public boolean contiguous;

    public final TreeSet<String> tags = new TreeSet<>();

    /// Its name now.
    public String name() {
      return name;
    }

    /// Renames the volume externally.
    public LogicalVolume called(String other) {
      name = other;
      return this;
    }

    /// Unmounts the volume.
    public LogicalVolume unmounted() {
      mount = "";
      open = false;
      return this;
    }

    /// Its file system has an error on record, or has none any more: it does not grow with one.
    public LogicalVolume damaged(boolean isDamaged) {
      damaged = isDamaged;
      return this;
    }

    /// How large it is, in extents.
    public long extents() {
      return extents;
    }

    /// It is a snapshot of that volume, skipped at activation as LVM makes them.
    public LogicalVolume of(String volume) {
      skip = true;
      origin = volume;
      return this;
    }

    LogicalVolume(String uuid, String name, String kind, long extents) {
      this.uuid = uuid;
      this.name = name;
      this.kind = kind;
      this.extents = extents;
    }

    public LogicalVolume with(String type, String mountPoint) {
      content = type;
      contentBytes = extents * EXTENT;
      mount = mountPoint;
      open = !mountPoint.isEmpty();
      return this;
    }

    /// Encrypted and unlocked, as Lumeo does it.
    public LogicalVolume encrypted(String type, String mountPoint) {
      with("crypto_LUKS", mountPoint);
      inside = type;
      unlockedAs = "vg-" + name + "-crypt";
      open = true;
      shownBytes = capacity();
      contentBytes = shownBytes;
      return this;
    }

    /// The space available to a file system, after any 16 MiB LUKS header.
    long capacity() {
      return extents * EXTENT - (content.equals("crypto_LUKS") ? 16 << 20 : 0);
    }

    /// The device that is mounted.
    String shown() {
      return unlockedAs.isEmpty() ? "/dev/" + GROUP + "/" + name : "/dev/mapper/" + unlockedAs;
    }

    boolean hasFileSystem() {
      return !(content.equals("crypto_LUKS") ? inside : content).isEmpty();
    }

    String fileSystem() {
      return unlockedAs.isEmpty() ? content : inside;
    }

    public LogicalVolume tagged(String... more) {
      tags.addAll(List.of(more));
      return this;
    }
  }

  public final Map<String, LogicalVolume> volumes = new LinkedHashMap<>();
  public final Map<String, Long> devices = new TreeMap<>();
  public final Map<String, String> files = new TreeMap<>();
  private final Set<String> directories = new TreeSet<>();
  final TreeSet<String> blankDevices = new TreeSet<>();

  /// LVM's names for device aliases.
  public final Map<String, String> links = new TreeMap<>();

  public final TreeSet<String> missingTools = new TreeSet<>();

  /// Stale content that LVM leaves on new volumes.
  String newVolumesHold = "";

  /// Empty key files.
  public final TreeSet<String> missingKeys = new TreeSet<>();

  public final List<List<String>> changes = new ArrayList<>();
  public final List<String> programs = new ArrayList<>();
  public final Map<String, String> groupFields = new TreeMap<>();
  public long sequence = 7;
  public int threshold = 100;
  String version = "2.03.16";
  public boolean monitoring = true;

  /// Dates new volumes.
  public InstantSource clock = InstantSource.fixed(Instant.ofEpochSecond(1_700_000_000));

  /// The output of `dmsetup status`.
  public String statuses = "";

  private Consumer<List<String>> beforeChange = arguments -> {};
  private int uuids;
  private int countdown = -1;
  private @Nullable InjectedFault fault;

  public SimulatedHost() {
    devices.put("/dev/sda", 1000L);
    devices.put("/dev/sdb", 1000L);
  }

  public void beforeEachChange(Consumer<List<String>> hook) {
    beforeChange = hook;
  }

  /// Injects a fault into the n-th command from now.
  public void inject(InjectedFault what, int commandsFromNow) {
    fault = what;
    countdown = commandsFromNow;
  }

  public void heal() {
    countdown = -1;
  }

  public LogicalVolume add(String name, String kind, long extents) {
    var lv =
        new LogicalVolume(
            "Volume-0000-0000-0000-0000-0000-%06d".formatted(++uuids), name, kind, extents);
    lv.createdAt = clock.instant();
    volumes.put(lv.uuid, lv);
    return lv;
  }

  public LogicalVolume thick(String name, long extents) {
    return add(name, "linear", extents);
  }

  public LogicalVolume pool(String name, long extents) {
    var pool = add(name, "thin-pool", extents);
    pool.metadataExtents = 4;
    return pool;
  }

  public LogicalVolume thin(String name, String pool, long extents) {
    var lv = add(name, "thin", extents);
    lv.pool = pool;
    return lv;
  }

  public LogicalVolume classic(String name, String origin, long extents) {
    var lv = add(name, "snapshot", extents);
    lv.origin = origin;
    return lv;
  }

  public LogicalVolume named(String name) {
    return find(name).orElseThrow(() -> new AssertionError("no volume " + name));
  }

  public Optional<LogicalVolume> find(String name) {
    return volumes.values().stream().filter(lv -> lv.name.equals(name)).findFirst();
  }

  /// A device that is there and holds nothing.
  public SimulatedHost withBlankDevice(String path) {
    blankDevices.add(path);
    return this;
  }

  /// A backup of the group's metadata as they are now.
  public SimulatedHost withBackup(String file) {
    files.put(file, backupText());
    return this;
  }

  /// Lets the data of a pool or snapshot be so full, in percent with two decimals.
  public void fill(String name, String percent) {
    named(name).data = percent;
  }

  /// Overwrites blocks of a volume. Each classic snapshot copies them, until it has the whole
  /// working set, and becomes invalid if its store overflows.
  public void overwrite(String origin, long bytes, long workingSetBytes) {
    for (var lv : volumes.values()) {
      if (isClassicOf(lv, named(origin)) && !lv.invalid) {
        lv.copiedBytes = Math.min(workingSetBytes, lv.copiedBytes + bytes);
        lv.invalid = storeBytes(lv.copiedBytes) > lv.extents * EXTENT;
        setUsage(lv, storeBytes(lv.copiedBytes));
      }
    }
  }

  /// The exception table takes 16 bytes for each chunk of 4 KiB, and the header one chunk.
  private static long storeBytes(long dataBytes) {
    return dataBytes + dataBytes / 256 + 4096;
  }

  /// LVM silently reduces a store to what its whole origin needs.
  private long usableExtents(String origin, long extents) {
    return Math.min(extents, Math.ceilDiv(storeBytes(named(origin).extents * EXTENT), EXTENT));
  }

  /// Sets the data usage of a pool or snapshot.
  public static void setUsage(LogicalVolume lv, long bytes) {
    lv.data =
        String.format(Locale.ROOT, "%.2f", Math.min(100, 100.0 * bytes / (lv.extents * EXTENT)));
  }

  /// Whether a file is there that a command was to make.
  public boolean hasFile(String file) {
    return files.containsKey(file);
  }

  /// Whether a volume is larger than the file system on it.
  public boolean isHalfGrown() {
    return volumes.values().stream()
        .anyMatch(lv -> lv.hasFileSystem() && lv.contentBytes < lv.capacity());
  }

  /// Removes a volume externally.
  public void lose(LogicalVolume lv) {
    volumes.remove(lv.uuid);
  }

  /// Describes the observable state of all volumes.
  public String shape() {
    var text = new StringBuilder(devices.keySet() + "\n");
    for (var lv : volumes.values()) {
      text.append(
          "%s %s %d %d %s %s %s %b %s\n"
              .formatted(
                  lv.name,
                  lv.kind,
                  lv.extents,
                  lv.metadataExtents,
                  lv.tags,
                  lv.discards + (lv.errorsWhenFull ? ",error" : ""),
                  lv.profile,
                  lv.active,
                  lv.origin));
    }
    return text.toString();
  }

  @Override
  public String host() {
    return "simulated";
  }

  @Override
  public synchronized CommandResult run(HostCommand command)
      throws HostCommandException, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    requireAllowlisted(command);
    var arguments = command.arguments();
    boolean hasMany = List.of("lvm", "dmsetup").contains(arguments.getFirst());
    programs.add(String.join(" ", arguments.subList(0, hasMany ? 2 : 1)));
    boolean now = countdown == 0;
    countdown = countdown < 0 ? countdown : countdown - 1;
    if (!now || fault == null) {
      return execute(command);
    }
    return switch (fault) {
      case FAILS -> failed("  Something is wrong.");
      case FAILS_AFTER_EFFECT -> {
        execute(command);
        yield failed("  Something is wrong.");
      }
      case HANGS -> throw new HostCommandException.TimedOut(command + " did not end in time");
      case HANGS_HAVING_DONE_IT -> {
        execute(command);
        throw new HostCommandException.TimedOut(command + " did not end in time");
      }
      case HANGS_IN_THE_KERNEL ->
          throw new HostCommandException.Stuck(command + " hangs in the kernel");
      case UNREACHABLE -> throw new HostCommandException.Unreachable("the host does not answer");
      case UNREACHABLE_HAVING_DONE_IT -> {
        execute(command);
        throw new HostCommandException.Unreachable("the host does not answer");
      }
      case NOT_STARTED ->
          throw new HostCommandException.NotStarted(command + " could not be started");
      case GARBAGE -> ok("\u0000\u001b[31m{\"report\": [garbage");
      case KILLS_US -> throw new SimulatedCrash();
      case KILLS_US_HAVING_DONE_IT -> {
        execute(command);
        throw new SimulatedCrash();
      }
    };
  }

  /// Checks that the helper's allowlist accepts a driver command, with the helper's directories in
  /// place of the test's. User programs and copies out of a snapshot are exempt.
  private static void requireAllowlisted(HostCommand command) {
    var argv =
        command.arguments().stream()
            .map(word ->
                word.replaceFirst(
                        "^/(tmp|var|dev/shm)/.*/vgcfg(?=/|$)", CommandAllowlist.BACKUP_DIRECTORY)
                    .replace("/run/lumeo/inspect", CommandAllowlist.INSPECTION_DIRECTORY))
            .toList();
    var helped = command.withArguments(argv);
    var program = argv.getFirst();
    boolean isOwn =
        program.startsWith("/")
            || argv.stream().anyMatch(word -> word.contains("cp -aT"))
            || argv.contains("test");
    if (!isOwn && !CommandAllowlist.allows(helped)) {
      throw new AssertionError("the helper does not run this, see Allowlist: " + helped);
    }
  }

  private static CommandResult ok(String stdout) {
    return new CommandResult(0, stdout, "", Duration.ofMillis(1), false);
  }

  private static CommandResult failed(String stderr) {
    return failed(5, stderr);
  }

  private static CommandResult failed(int exit, String stderr) {
    return new CommandResult(exit, "", stderr, Duration.ofMillis(1), false);
  }

  private CommandResult execute(HostCommand command) throws HostCommandException {
    var a = command.arguments();
    if (missingTools.contains(a.getFirst())) {
      throw new HostCommandException.NotStarted(a.getFirst() + " is not there");
    }
    if (a.getFirst().equals("lvm")) {
      return lvm(a.get(1), withoutConfig(a.subList(2, a.size())));
    }
    return switch (a.getFirst().replaceFirst("^/bin/", "")) {
      case "test" -> isThere(a) ? ok("") : failed(1, "");
      case "pgrep", "pidof", "unshare", "partx", "rmdir" -> ok("");
      // The times of a snapshot that has only inherited mappings; see ThinDeviceTimes.
      case "sh" -> ok(String.join(" ", a).contains("--dev-id") ? "1 1 0\n" : "");
      case "touch" -> {
        files.put(a.getLast(), "");
        yield ok("");
      }
      case "losetup" -> ok("");
      case "blockdev" ->
          a.contains("--getss")
              ? ok("512\n")
              : blankDevices.contains(a.getLast())
                  ? ok(500 * EXTENT + "\n")
                  : failed(1, "no device");
      case "dmsetup" -> ok(a.contains("status") ? statuses() : a.contains("table") ? tables() : "");
      case "cryptsetup" -> cryptsetup(a);
      case "findmnt" -> findmnt();
      case "blkid" -> blkid(a);
      case "dumpe2fs", "xfs_info", "xfs_spaceman" -> span(a.getFirst(), a.getLast());
      case "mkdir" -> {
        directories.add(a.getLast());
        yield ok("");
      }
      case "tee" -> tee(a, text(command.input()));
      case "cat" ->
          files.containsKey(a.getLast()) ? ok(files.get(a.getLast())) : failed(1, "cat: no file");
      case "ls" ->
          ok(
              String.join(
                  "\n",
                  files.keySet().stream()
                      .filter(file -> file.startsWith(a.getLast() + "/"))
                      .map(file -> file.substring(a.getLast().length() + 1))
                      .toList()));
      case "rm" -> {
        a.forEach(files::remove);
        yield ok("");
      }
      case "stat" ->
          ok(
              a.subList(a.indexOf("--") + 1, a.size()).stream()
                  .map(path ->
                      "8:%x %s\n".formatted(links.getOrDefault(path, path).hashCode(), path))
                  .collect(Collectors.joining()));
      case "resize2fs", "xfs_growfs" -> grow(a);
      case "grep" -> failed(1, ""); // LVM keeps no backups here
      case "find" -> a.contains("-exec") ? spans(a) : ok("");
      case "lsblk" -> ok("{\"blockdevices\": []}");
      case "e2fsck" -> ok("clean");
      case "thin_dump", "gzip" -> ok("");
      case "fstrim" -> {
        change(a);
        yield ok(a.getLast() + ": 12 MiB (12582912 bytes) trimmed\n");
      }
      case "mount", "umount", "xfs_repair" -> ok("");
      default -> throw new HostCommandException.NotStarted(a.getFirst() + " is not there");
    };
  }

  /// With the volume's key in the kernel's keyring.
  private String tables() {
    return volumes.values().stream()
        .filter(lv -> !lv.unlockedAs.isEmpty())
        .map(lv ->
            "%s: 0 %d crypt aes-xts-plain64 :64:logon:cryptsetup:u-d0 0 254:%d 32768 1 allow_discards\n"
                .formatted(lv.unlockedAs, lv.shownBytes / 512, minor(lv)))
        .collect(Collectors.joining());
  }

  private static int minor(LogicalVolume lv) {
    return 100 + Integer.parseInt(lv.uuid.replaceAll(".*-0*", ""));
  }

  private CommandResult cryptsetup(List<String> a) {
    if (a.contains("-V")) {
      return ok("cryptsetup 2.6.1\n");
    }
    boolean isNamed = List.of("resize", "close").contains(a.get(1));
    var lv =
        volumes.values().stream()
            .filter(v -> isNamed ? v.unlockedAs.equals(a.getLast()) : a.contains(device(v)))
            .findFirst();
    if (lv.isEmpty() || a.stream().anyMatch(missingKeys::contains)) {
      return failed(4, "Device %s is not active.".formatted(a.getLast()));
    }
    return cryptsetup(a, lv.get());
  }

  private CommandResult cryptsetup(List<String> a, LogicalVolume lv) {
    if (a.contains("--test-passphrase")) {
      return ok("");
    }
    change(a);
    switch (a.get(1)) {
      case "luksFormat" -> {
        if (!lv.content.isEmpty()) {
          throw new AssertionError("it would have encrypted over a " + lv.content);
        }
        lv.content = "crypto_LUKS";
      }
      case "open" -> {
        lv.unlockedAs = a.getLast();
        lv.open = true;
        lv.shownBytes = lv.capacity();
      }
      case "resize" -> {
        if (!a.contains("--key-file")) {
          return failed(1, "Nothing to read on input.");
        }
        lv.shownBytes = lv.capacity();
      }
      case "close" -> {
        lv.unlockedAs = "";
        lv.open = false;
      }
      default -> throw new AssertionError(a.toString());
    }
    return ok("");
  }

  private static List<String> withoutConfig(List<String> arguments) {
    return arguments.size() > 1 && arguments.getFirst().equals("--config")
        ? arguments.subList(2, arguments.size())
        : arguments;
  }

  private void change(List<String> arguments) {
    beforeChange.accept(arguments);
    changes.add(arguments);
  }

  /// Of most devices the kernel says no more than that they are there.
  private String statuses() {
    return volumes.values().stream()
            .filter(lv -> lv.active)
            .map(lv ->
                "%s-%s: 0 %d linear \n"
                    .formatted(GROUP, lv.name.replace("-", "--"), lv.extents * EXTENT / 512))
            .collect(Collectors.joining())
        + statuses;
  }

  private CommandResult findmnt() {
    var mounts = JSON.arrayNode();
    for (var lv : volumes.values()) {
      if (!lv.mount.isEmpty()) {
        mounts.add(
            JSON.objectNode()
                .put("target", lv.mount)
                .put("source", lv.shown())
                .put("maj:min", "254:1")
                .put("fstype", lv.fileSystem())
                .put("options", lv.mountedReadOnly ? "ro,relatime" : "rw,relatime")
                .put("used", lv.usedBytes == 0 ? 4096 : Math.min(lv.usedBytes, lv.contentBytes))
                .put(
                    "avail",
                    lv.usedBytes == 0 ? 4096 : Math.max(0, lv.contentBytes - lv.usedBytes)));
      }
    }
    return ok(JSON.objectNode().set("filesystems", mounts).toString());
  }

  private static String device(LogicalVolume lv) {
    return "/dev/" + GROUP + "/" + lv.name;
  }

  private CommandResult blkid(List<String> a) {
    var text = new StringBuilder();
    for (var path : a.subList(a.indexOf("--") + 1, a.size())) {
      var lv =
          volumes.values().stream()
              .filter(v -> device(v).equals(path) || v.shown().equals(path))
              .findFirst();
      if (lv.isEmpty() && !blankDevices.contains(path)) {
        return failed(2, "blkid: error: " + path + ": No such file or directory");
      }
      var type = lv.map(v -> device(v).equals(path) ? v.content : v.inside).orElse("");
      if (!type.isEmpty()) {
        text.append("DEVNAME=%s\nUUID=u\nTYPE=%s\nUSAGE=filesystem\n\n".formatted(path, type));
      }
    }
    return text.isEmpty() ? failed(2, "") : ok(text.toString());
  }

  private boolean isThere(List<String> a) {
    var path = a.getLast();
    if (a.contains("-s")) {
      return !missingKeys.contains(path);
    }
    return !a.contains("-b")
        || blankDevices.contains(path)
        || devices.containsKey(path)
        || volumes.values().stream().anyMatch(lv -> device(lv).equals(path));
  }

  /// `find PLACE… -maxdepth 0 -print -exec TOOL … {} ;`
  private CommandResult spans(List<String> a) {
    var tool = a.get(a.indexOf("-exec") + 1);
    if (tool.equals("blkid")) {
      return ok(
          a.subList(1, a.indexOf("-maxdepth")).stream()
              .map(place -> blkid(List.of("--", place)).stdout())
              .collect(Collectors.joining()));
    }
    if (missingTools.contains(tool)) {
      return failed(1, "find: '%s': No such file or directory".formatted(tool));
    }
    return ok(
        a.subList(1, a.indexOf("-maxdepth")).stream()
            .map(place -> place + "\n" + span(tool, place).stdout())
            .collect(Collectors.joining()));
  }

  private CommandResult span(String tool, String place) {
    var form =
        tool.equals("dumpe2fs")
            ? "Block count: %d\nBlock size: 4096\n"
            : "data     =      bsize=4096   blocks=%d, imaxpct=25\n";
    return volumes.values().stream()
        .filter(lv -> lv.shown().equals(place) || lv.mount.equals(place))
        .findFirst()
        .map(lv -> ok(form.formatted(lv.contentBytes / 4096)))
        .orElse(failed(1, "no such"));
  }

  private static String text(@Nullable ByteBuffer input) {
    return input == null ? "" : UTF_8.decode(input.duplicate()).toString();
  }

  private CommandResult tee(List<String> a, String input) {
    var file = a.getLast();
    change(a);
    if (!directories.contains(file.substring(0, file.lastIndexOf('/')))) {
      return failed(1, "tee: %s: No such file or directory".formatted(file));
    }
    files.put(file, input);
    return ok(input);
  }

  private CommandResult grow(List<String> a) {
    if (a.contains("-V")) {
      return ok("version");
    }
    var place = a.getLast();
    for (var lv : volumes.values()) {
      if (lv.shown().equals(place) || (!lv.mount.isEmpty() && lv.mount.equals(place))) {
        change(a);
        if (lv.damaged) {
          return failed(1, a.getFirst() + ": Please run 'e2fsck -fy %s' first.".formatted(place));
        }
        lv.contentBytes = lv.unlockedAs.isEmpty() ? lv.capacity() : lv.shownBytes;
        return ok("grown");
      }
    }
    return failed(1, a.getFirst() + ": no such place");
  }

  // --- LVM

  private CommandResult lvm(String command, List<String> a) {
    return switch (command) {
      case "version" -> ok("  LVM version:     %s(2) (2022-05-18)\n".formatted(version));
      case "systemid" -> ok("  system ID: \n");
      case "lvmconfig" ->
          ok(
              """
              thin_pool_autoextend_threshold=%d
              thin_pool_autoextend_percent=20
              snapshot_autoextend_threshold=100
              snapshot_autoextend_percent=20
              monitoring=%d
              profile_dir="/etc/lvm/profile"
              """
                  .formatted(threshold, monitoring ? 1 : 0));
      case "fullreport" -> ok(report());
      case "vgcfgbackup" -> {
        var file = a.get(1);
        if (!directories.contains(file.substring(0, file.lastIndexOf('/')))) {
          yield failed("  Couldn't create temporary text file name.");
        }
        files.put(file, backupText());
        yield ok("");
      }
      case "pvs" ->
          ok(
              Stream.concat(devices.keySet().stream(), blankDevices.stream())
                  .map(name -> "  " + name + "\n")
                  .collect(Collectors.joining()));
      case "lvcreate" -> lvcreate(a);
      case "lvextend" -> lvextend(a);
      case "lvremove" -> lvremove(a);
      case "lvrename" -> lvrename(a);
      case "lvchange" -> lvchange(a);
      case "lvconvert" -> lvconvert(a);
      case "lvpoll" -> {
        change(a);
        endMerge(named(bare(a.getLast())), "snapshot");
        yield ok("");
      }
      case "vgextend" -> {
        change(a);
        sequence++;
        devices.put(links.getOrDefault(a.get(1), a.get(1)), 500L);
        yield ok("");
      }
      case "vgreduce" -> {
        change(a);
        sequence++;
        devices.remove(a.get(1));
        yield ok("");
      }
      default -> failed(2, "No such command '" + command + "'");
    };
  }

  private long free() {
    long used =
        volumes.values().stream()
            .filter(lv -> !lv.kind.equals("thin"))
            .mapToLong(lv -> lv.extents + 2 * lv.metadataExtents)
            .sum();
    return devices.values().stream().mapToLong(Long::longValue).sum() - used;
  }

  private CommandResult noSpace(long needed) {
    return failed(
        "  Insufficient free space: %d extents needed, but only %d available"
            .formatted(needed, free()));
  }

  private static String option(List<String> a, String name) {
    int at = a.indexOf(name);
    return at < 0 ? "" : a.get(at + 1);
  }

  private static List<String> options(List<String> a, String name) {
    var values = new ArrayList<String>();
    for (int i = 0; i < a.size() - 1; i++) {
      if (a.get(i).equals(name)) {
        values.add(a.get(i + 1));
      }
    }
    return values;
  }

  private static long extentsOf(String bytes) {
    if (!bytes.endsWith("b")) {
      throw new AssertionError("not plain bytes: " + bytes);
    }
    return Long.parseLong(bytes.substring(0, bytes.length() - 1)) / EXTENT;
  }

  private static String bare(String full) {
    return full.substring(full.indexOf('/') + 1);
  }

  private CommandResult lvcreate(List<String> a) {
    var name = option(a, "-n");
    if (find(name).isPresent()) {
      return failed("  Logical Volume \"%s\" already exists in volume group".formatted(name));
    }
    boolean thin = a.contains("-T") || (a.contains("-s") && !a.contains("-l"));
    long extents = a.contains("-l") ? Long.parseLong(option(a, "-l")) : 0;
    if (!thin && extents > free()) {
      return noSpace(extents);
    }
    if (a.contains("-s")) {
      var origin = named(bare(a.getLast()));
      if (origin.kind.equals("snapshot")) {
        return failed("  Snapshots of snapshots are not supported.");
      }
      if (find(origin.pool).filter(pool -> thin && isAboveThreshold(pool)).isPresent()) {
        return failed(
            "  Cannot create new thin volume, free space in thin pool %s/%s reached threshold."
                .formatted(GROUP, origin.pool));
      }
      extents = usableExtents(origin.name, extents);
    }
    change(a);
    sequence++;
    LogicalVolume made;
    if (a.contains("-T")) {
      made = thin(name, bare(a.getLast()), extentsOf(option(a, "-V")));
    } else if (a.contains("-s")) {
      var origin = named(bare(a.getLast()));
      made = thin ? thin(name, origin.pool, origin.extents) : classic(name, origin.name, extents);
      made.origin = origin.name;
      made.content = origin.content;
      made.inside = origin.inside;
      made.contentBytes = origin.contentBytes;
    } else if (option(a, "--type").equals("thin-pool")) {
      made = pool(name, extents);
      made.metadataExtents = extentsOf(option(a, "--poolmetadatasize"));
    } else {
      made = thick(name, extents);
      made.content = newVolumesHold;
    }
    made.skip = a.contains("-ky");
    made.active = !made.skip || a.contains("-K");
    made.readOnly = a.contains("-pr");
    made.tags.addAll(options(a, "--addtag"));
    return ok("");
  }

  private boolean isAboveThreshold(LogicalVolume pool) {
    return pool.profile.isEmpty() && Double.parseDouble(pool.data) > threshold;
  }

  private CommandResult lvextend(List<String> a) {
    var lv = named(bare(a.getLast()));
    if (a.contains("--poolmetadatasize")) {
      change(a);
      sequence++;
      lv.metadataExtents = extentsOf(option(a, "--poolmetadatasize"));
      return ok("");
    }
    long extents = Long.parseLong(option(a, "-l"));
    if (extents <= lv.extents) {
      return failed(
          "  New size given (%d extents) not larger than existing size (%d extents)"
              .formatted(extents, lv.extents));
    }
    if (lv.active && volumes.values().stream().anyMatch(s -> isClassicOf(s, lv))) {
      return failed("  Snapshot origin volumes can be resized only while inactive");
    }
    if (!lv.kind.equals("thin") && extents - lv.extents > free()) {
      return noSpace(extents - lv.extents);
    }
    change(a);
    sequence++;
    var usedBytes =
        lv.copiedBytes > 0
            ? storeBytes(lv.copiedBytes)
            : Math.round(Double.parseDouble(lv.data) / 100 * lv.extents * EXTENT);
    lv.extents = lv.kind.equals("snapshot") ? usableExtents(lv.origin, extents) : extents;
    if (lv.kind.equals("snapshot") && !lv.invalid) {
      setUsage(lv, usedBytes);
    }
    return ok("");
  }

  private static boolean isClassicOf(LogicalVolume snapshot, LogicalVolume origin) {
    return snapshot.kind.equals("snapshot") && snapshot.origin.equals(origin.name);
  }

  private CommandResult lvremove(List<String> a) {
    var lv = find(bare(a.getLast()));
    if (lv.isEmpty()) {
      return failed("  Failed to find logical volume \"%s\"".formatted(a.getLast()));
    }
    if (lv.get().open) {
      return failed("  Logical volume %s in use.".formatted(a.getLast()));
    }
    change(a);
    sequence++;
    volumes.remove(lv.get().uuid);
    volumes.values().stream()
        .filter(other -> other.origin.equals(lv.get().name))
        .forEach(other -> other.origin = "");
    return ok("");
  }

  private CommandResult lvrename(List<String> a) {
    if (find(a.get(1)).isEmpty() || find(a.get(2)).isPresent()) {
      return failed("  Logical Volume \"%s\" already exists".formatted(a.get(2)));
    }
    change(a);
    sequence++;
    var lv = named(a.get(1));
    for (var other : volumes.values()) {
      if (other.origin.equals(lv.name)) {
        other.origin = a.get(2);
      }
      if (other.pool.equals(lv.name)) {
        other.pool = a.get(2);
      }
    }
    lv.name = a.get(2);
    return ok("");
  }

  private CommandResult lvchange(List<String> a) {
    var lv = named(bare(a.getLast()));
    if (a.contains("-ay")) {
      if (lv.skip && !a.contains("-K")) {
        return ok(""); // LVM says nothing and does nothing
      }
      change(a);
      lv.active = true;
      return ok("");
    }
    if (a.contains("-an")) {
      if (lv.open) {
        return failed("  Logical volume %s in use.".formatted(a.getLast()));
      }
      change(a);
      lv.active = false;
      return ok("");
    }
    change(a);
    sequence++;
    if (a.contains("--refresh")) {
      endMerge(lv, "thin"); // that of a classic snapshot has only begun
    }
    lv.skip &= !a.contains("-kn");
    lv.tags.removeAll(options(a, "--deltag"));
    lv.tags.addAll(options(a, "--addtag"));
    if (a.contains("--errorwhenfull")) {
      lv.errorsWhenFull = option(a, "--errorwhenfull").equals("y");
    }
    if (a.contains("--discards")) {
      lv.discards = option(a, "--discards");
    }
    if (a.contains("--metadataprofile")) {
      lv.profile = option(a, "--metadataprofile");
    }
    if (a.contains("--permission")) {
      lv.readOnly = option(a, "--permission").equals("r");
    }
    if (a.contains("--detachprofile")) {
      lv.profile = "";
    }
    if (a.contains("--monitor")) {
      lv.monitored = true;
    }
    return ok("");
  }

  private void endMerge(LogicalVolume origin, String kind) {
    boolean ended =
        volumes
            .values()
            .removeIf(lv -> lv.hidden && lv.kind.equals(kind) && lv.origin.equals(origin.name));
    if (ended) {
      sequence++;
      origin.merging = false;
    }
  }

  private CommandResult lvconvert(List<String> a) {
    var lv = named(bare(a.getLast()));
    change(a);
    sequence++;
    if (a.contains("--repair")) {
      thick(lv.name + "_meta0", lv.metadataExtents).active = false;
      return ok(
          "  WARNING: LV %s_meta0 holds a backup of the unrepaired metadata.".formatted(lv.name));
    }
    if (a.contains("--merge")) {
      var origin = named(lv.origin);
      if (origin.open) {
        lv.hidden = true;
        origin.merging = true;
        return ok("  Delaying merge since origin volume is open.");
      }
      volumes.remove(lv.uuid);
      return ok("  Merging of volume %s started.".formatted(a.getLast()));
    }
    var metadata = named(bare(option(a, "--poolmetadata")));
    volumes.remove(metadata.uuid);
    lv.kind = "thin-pool";
    lv.metadataExtents = metadata.extents;
    lv.tags.clear();
    return ok("");
  }

  public String backupText() {
    var text = new StringBuilder();
    text.append("contents = \"Text Format Volume Group\"\nversion = 1\n\n");
    text.append("%s {\n\tid = \"%s\"\n\tseqno = %d\n".formatted(GROUP, GROUP_UUID, sequence));
    text.append("\tphysical_volumes {\n");
    for (var device : devices.keySet()) {
      text.append(
          "\t\t"
              + device.replace("/dev/", "pv-")
              + " {\n\t\t\tid = \"%s\"\n\t\t}\n".formatted(deviceUuid(device)));
    }
    text.append("\t}\n\n\tlogical_volumes {\n");
    for (var lv : volumes.values()) {
      text.append(
          """
          \t\t%s {
          \t\t\tid = "%s"
          \t\t\tsegment1 {
          \t\t\t\tstart_extent = 0
          \t\t\t\textent_count = %d\t# %d
          \t\t\t\ttype = "%s"
          \t\t\t\tstripes = [
          \t\t\t\t\t"pv-sda", %d
          \t\t\t\t]
          \t\t\t}
          \t\t}
          """
              .formatted(lv.name, lv.uuid, lv.extents, lv.extents, lv.kind, lv.place));
    }
    return text.append("\t}\n}\n").toString();
  }

  private static String deviceUuid(String path) {
    return "Device-" + path.replace('/', '-');
  }

  // --- the report

  public String report() {
    var group =
        JSON.objectNode()
            .put("vg_uuid", GROUP_UUID)
            .put("vg_name", GROUP)
            .put("vg_attr", "wz--n-")
            .put("vg_extent_size", Long.toString(EXTENT))
            .put("vg_extent_count", Long.toString(total()))
            .put("vg_free_count", Long.toString(free()))
            .put("vg_size", Long.toString(total() * EXTENT))
            .put("vg_free", Long.toString(free() * EXTENT))
            .put("vg_seqno", Long.toString(sequence))
            .put("vg_missing_pv_count", "0")
            .put("vg_systemid", "");
    groupFields.forEach(group::put);
    var pvs = JSON.arrayNode();
    long used = total() - free();
    for (var device : devices.entrySet()) {
      long here = Math.min(used, device.getValue());
      used -= here;
      pvs.add(
          JSON.objectNode()
              .put("pv_uuid", deviceUuid(device.getKey()))
              .put("pv_name", device.getKey())
              .put("vg_name", GROUP)
              .put("pv_size", Long.toString(device.getValue() * EXTENT))
              .put("pv_free", Long.toString((device.getValue() - here) * EXTENT))
              .put("pv_attr", "a--"));
    }
    var lvs = JSON.arrayNode();
    var segs = JSON.arrayNode();
    volumes.values().forEach(lv -> row(lv, lvs, segs));
    var one = JSON.objectNode();
    one.putArray("vg").add(group);
    one.set("pv", pvs);
    one.set("lv", lvs);
    one.putArray("pvseg");
    one.set("seg", segs);
    var all = JSON.objectNode();
    all.putArray("report").add(one);
    return all.toString();
  }

  private long total() {
    return devices.values().stream().mapToLong(Long::longValue).sum();
  }

  private void row(LogicalVolume lv, ArrayNode lvs, ArrayNode segs) {
    boolean classicOrigin = volumes.values().stream().anyMatch(s -> isClassicOf(s, lv));
    var origin = find(lv.origin);
    lvs.add(
        JSON.objectNode()
            .put("lv_uuid", lv.uuid)
            .put("lv_name", lv.hidden ? "[" + lv.name + "]" : lv.name)
            .put("vg_name", GROUP)
            .put("lv_path", lv.kind.equals("thin-pool") || lv.hidden ? "" : device(lv))
            .put("lv_dm_path", "/dev/mapper/" + GROUP + "-" + lv.name)
            .put("lv_attr", letters(lv).substring(0, 9) + (lv.skip ? "k" : "-"))
            .put("lv_size", Long.toString(lv.extents * EXTENT))
            .put("lv_metadata_size", Long.toString(lv.metadataExtents * EXTENT))
            .put("lv_layout", layout(lv.kind))
            .put("lv_role", role(lv, classicOrigin))
            .put("pool_lv", lv.pool)
            .put("pool_lv_uuid", find(lv.pool).map(pool -> pool.uuid).orElse(""))
            .put("origin", lv.origin)
            .put("origin_uuid", origin.map(o -> o.uuid).orElse(""))
            .put("origin_size", origin.map(o -> Long.toString(o.extents * EXTENT)).orElse(""))
            .put("lv_time", Long.toString(lv.createdAt.getEpochSecond()))
            .put("lv_tags", String.join(",", lv.tags))
            .put("lv_profile", lv.profile)
            .put("lv_active", lv.active ? "active" : "")
            .put("lv_device_open", lv.open ? "open" : "")
            .put("lv_permissions", lv.readOnly ? "read-only" : "writeable")
            .put("lv_skip_activation", lv.skip ? "skip activation" : "")
            .put("lv_merging", lv.merging && !lv.kind.equals("thin") ? "merging" : "")
            .put("lv_snapshot_invalid", lv.invalid ? "snapshot invalid" : "")
            .put("lv_check_needed", lv.checkNeeded ? "check needed" : "")
            .put("lv_health_status", lv.health)
            .put("lv_when_full", lv.errorsWhenFull ? "error" : "queue")
            .put("data_percent", lv.active ? lv.data : "")
            .put("metadata_percent", lv.kind.equals("thin-pool") && lv.active ? lv.metadata : "")
            .put("lv_kernel_major", lv.unlockedAs.isEmpty() ? "-1" : "254")
            .put("lv_kernel_minor", lv.unlockedAs.isEmpty() ? "-1" : "" + minor(lv)));
    segs.add(
        JSON.objectNode()
            .put("lv_uuid", lv.uuid)
            .put("segtype", lv.kind)
            .put("seg_start_pe", "0")
            .put("seg_size_pe", Long.toString(lv.extents))
            .put("stripes", "1")
            .put("devices", devices(lv))
            .put("chunk_size", Long.toString(chunk(lv)))
            .put("discards", lv.kind.equals("thin-pool") ? lv.discards : "")
            .put("zero", lv.kind.equals("thin-pool") && lv.zeroes ? "zero" : "")
            .put("thin_id", lv.kind.equals("thin") ? lv.uuid.replaceAll(".*-0*", "") : "")
            .put("transaction_id", lv.kind.equals("thin-pool") ? Long.toString(lv.transaction) : "")
            .put("seg_monitor", lv.monitored ? "monitored" : ""));
  }

  private static String devices(LogicalVolume lv) {
    return lv.kind.startsWith("raid")
        ? "%1$s_rimage_0(0),%1$s_rimage_1(0)".formatted(lv.name)
        : "/dev/sda(%d)".formatted(lv.place);
  }

  private static long chunk(LogicalVolume lv) {
    return switch (lv.kind) {
      case "thin-pool" -> 64 << 10;
      case "snapshot" -> lv.chunkBytes;
      default -> 0;
    };
  }

  private static String letters(LogicalVolume lv) {
    if (lv.merging) {
      return "Owi-ao----";
    }
    if (lv.contiguous) {
      return "-wc-a-----";
    }
    return lv.invalid ? "swi-I-s---" : "-wi-a-----";
  }

  private static String layout(String kind) {
    return switch (kind) {
      case "thin" -> "thin,sparse";
      case "thin-pool" -> "thin,pool";
      case "snapshot" -> "linear";
      default -> kind;
    };
  }

  private static String role(LogicalVolume lv, boolean classicOrigin) {
    if (lv.kind.equals("spare")) {
      return "private,pool,spare";
    }
    if (lv.kind.equals("snapshot")) {
      return "public,snapshot,thicksnapshot";
    }
    if (classicOrigin) {
      return "public,origin,thickorigin";
    }
    return lv.kind.equals("thin") && !lv.origin.isEmpty()
        ? "public,snapshot,thinsnapshot"
        : "public";
  }
}
