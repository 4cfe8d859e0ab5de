package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.json.Json;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.content.PaddedDigest;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// An in-memory Ceph cluster and its tools, initially with the single pool `rbd`.
/// [CephDriverContract] verifies it against real Ceph.
public final class InMemoryCeph implements CommandRunner {
  static final int BLOCK = 4096;
  static final long OBJECT = 4 << 20;
  static final String LONG_AGO = "Thu Jan  1 10:00:00 2015";

  private static final Set<String> WITH_VALUE =
      Set.of(
          "--conf",
          "--id",
          "--keyring",
          "--format",
          "--pool",
          "--namespace",
          "--image-id",
          "--size",
          "--image",
          "--sparse-size",
          "--lock-cookie",
          "--lock-duration",
          "--device-type");

  /// An image or a snapshot. Blocks are never changed, so equal references mean "not written
  /// since".
  static final class Content {
    final long id;
    String name;
    long sizeBytes;
    TreeMap<Long, byte[]> blocks = new TreeMap<>();
    final List<Content> snapshots = new ArrayList<>();
    String namespace = "";
    String dataPool = "";
    String parent = "";
    boolean isProtected;
    boolean inTrash;
    boolean watched;

    Content(long id, String name, long sizeBytes) {
      this.id = id;
      this.name = name;
      this.sizeBytes = sizeBytes;
    }
  }

  /// One that is marked for RBD.
  static final class Pool {
    final Set<String> flags = new TreeSet<>();
    boolean isErasureCoded;
    int replicas = 3;
    long quotaBytes;
    long quotaObjects;
    long holeBytes;
    long storedBytes = 1 << 20;
    String defaultDataPool = "";
  }

  /// In the order of their ids.
  private final Map<String, Pool> pools = new LinkedHashMap<>();

  /// The cookies of the locks, by the specs of the namespaces.
  final Map<String, String> locks = new ConcurrentHashMap<>();

  /// All that the programs have printed.
  final AtomicLong printedBytes = new AtomicLong();

  final List<HostCommand> ran = new CopyOnWriteArrayList<>();
  final Set<String> flags = new TreeSet<>();
  final Map<String, Object> checks = new TreeMap<>();
  final Map<String, Object> versions =
      new TreeMap<>(Map.of("ceph version 16.2.15 (618f4408) pacific (stable)", 5));

  /// The types of the file systems on the images that `rbd-nbd` maps. Each is `/dev/NAME` at
  /// `/mnt/NAME`.
  final Map<String, String> mounted = new TreeMap<>();

  /// The cluster and image ids of kernel-mapped images, by name. Each is `/dev/rbd0`.
  final Map<String, List<String>> mapped = new TreeMap<>();

  /// By the specs of the namespaces.
  final Map<String, TreeMap<String, String>> omaps = new TreeMap<>();

  /// The name of an image that cannot be opened.
  String unreadable = "";

  /// Of three, each of which has a replica of everything.
  boolean isOsdDown;

  /// Sees each program before it runs.
  volatile Consumer<List<String>> before = _ -> {};

  private final List<Content> images = new ArrayList<>();
  private long ids = 16;

  /// How a program fails.
  static final class Errno extends RuntimeException {
    private static final long serialVersionUID = 1;
    final int number;

    Errno(int number) {
      this.number = number;
    }
  }

  final Pool rbd = addPool("rbd");

  public InMemoryCeph() {}

  /// Overwrites the first block of an image in the pool `rbd`, and forgets the recorded commands.
  public void overwrite(String image, byte value) {
    var block = new byte[BLOCK];
    Arrays.fill(block, value);
    image("rbd/" + image).blocks.put(0L, block);
    ran.clear();
  }

  Pool addPool(String name) {
    pools.put(name, new Pool());
    omaps.put(name, new TreeMap<>());
    return pools.get(name);
  }

  /// Makes `vm0`, `vm1` and so on, each with a snapshot `vm0-daily`.
  void populate(String namespace, int count) {
    for (int i = 0; i < count; i++) {
      var image = new Content(++ids, "vm" + i, OBJECT);
      image.namespace = namespace;
      image.snapshots.add(new Content(++ids, image.name + "-daily", OBJECT));
      images.add(image);
    }
  }

  @Override
  public String host() {
    return "memory";
  }

  @Override
  public CommandResult run(HostCommand command) {
    ran.add(command);
    var result = result(command);
    printedBytes.addAndGet(result.stdout().length());
    return result;
  }

  private CommandResult result(HostCommand command) {
    try {
      var input = command.input() == null ? ByteBuffer.allocate(0) : command.input().duplicate();
      var answer = answer(command.arguments(), input);
      if (answer instanceof CommandResult result) {
        return result;
      }
      if (!unreadable.isEmpty()
          && command.arguments().contains("--long")
          && Json.writeString(answer(List.of("rbd", "ls", "rbd"), input))
              .contains('"' + unreadable + '"')) {
        return new CommandResult(
            0,
            Json.writeString(answer),
            "rbd: error opening %s: (2) No such file or directory".formatted(unreadable),
            Duration.ZERO,
            false);
      }
      if (answer instanceof byte[] bytes && command.streams().sink() != null) {
        for (var rest = ByteBuffer.wrap(bytes); rest.hasRemaining(); ) {
          command.streams().sink().write(rest);
        }
        return ScriptedCommandRunner.success("");
      }
      return ScriptedCommandRunner.success(
          switch (answer) {
            case byte[] bytes -> new String(bytes, StandardCharsets.ISO_8859_1);
            case String text -> text;
            default -> Json.writeString(answer);
          });
    } catch (Errno e) {
      return ScriptedCommandRunner.failure(
          e.number, "rbd: it failed: (%d) as errno says".formatted(e.number));
    } catch (IOException _) {
      return ScriptedCommandRunner.failure(141, "");
    }
  }

  private synchronized Object answer(List<String> line, ByteBuffer input) {
    before.accept(line);
    var argv = new ArrayList<String>();
    var options = new HashMap<String, String>();
    for (var each = line.iterator(); each.hasNext(); ) {
      var word = each.next();
      if (word.startsWith("--")) {
        var pair = word.split("=", 2);
        options.put(
            pair[0], pair.length > 1 ? pair[1] : WITH_VALUE.contains(word) ? each.next() : "");
      } else {
        argv.add(word);
      }
    }
    return switch (argv.removeFirst()) {
      case "rbd" -> rbd(argv, options, input);
      case "rados" -> rados(argv, options);
      case "ceph" -> ceph(argv);

      case "sh" -> script(line, input);
      case "timeout" -> {
        for (var more = UTF_8.decode(input).toString().lines().iterator(); more.hasNext(); ) {
          answer(
              Stream.concat(
                      line.stream().skip(line.indexOf("rbd")), Stream.of(more.next(), more.next()))
                  .toList(),
              input);
        }
        yield "";
      }
      case "cat" -> String.join("\n", mapped.values().iterator().next());
      case "findmnt" ->
          Map.of(
              "filesystems",
              mounted.entrySet().stream()
                  .map(it ->
                      Map.of(
                          "source",
                          "/dev/" + it.getKey(),
                          "target",
                          "/mnt/" + it.getKey(),
                          "fstype",
                          it.getValue(),
                          "avail",
                          600,
                          "used",
                          400))
                  .toList());
      default -> "";
    };
  }

  private Object script(List<String> line, ByteBuffer input) {
    if (!line.get(3).equals("checksum")) {
      return answer(line.subList(line.get(3).equals("grown") ? 6 : 5, line.size()), input);
    }
    var digest = new PaddedDigest();
    for (var piece : UTF_8.decode(input).toString().lines().toList()) {
      var fields = piece.split("[. ]", -1);
      var image = byId(fields[1]);
      long object = Long.parseLong(fields[2], 16) * OBJECT;
      if (image.blocks.subMap(object, object + OBJECT).isEmpty()) {
        digest.update(ByteBuffer.allocate(1));
      }
      digest.update(
          ByteBuffer.wrap(
              read(image, object + Long.parseLong(fields[3]), Integer.parseInt(fields[4]))));
    }
    return HexFormat.of().formatHex(digest.finish()) + "  -\n";
  }

  private Object ceph(List<String> argv) {
    return switch (String.join(" ", argv.subList(0, Math.min(2, argv.size())))) {
      case "osd dump" ->
          Map.of(
              "fsid",
              "f",
              "epoch",
              ids,
              "flags",
              String.join(",", flags),
              "nearfull_ratio",
              0.85,
              "full_ratio",
              0.95,
              "pools",
              eachPool((name, pool) ->
                  Map.of(
                      "pool",
                      poolId(name),
                      "pool_name",
                      name,
                      "type",
                      pool.isErasureCoded ? 3 : 1,
                      "size",
                      pool.replicas,
                      "min_size",
                      pool.replicas - 1,
                      "quota_max_bytes",
                      pool.quotaBytes,
                      "quota_max_objects",
                      pool.quotaObjects,
                      "flags_names",
                      String.join(",", pool.flags),
                      "application_metadata",
                      Map.of("rbd", Map.of()))));
      case "df" ->
          Map.of(
              "pools",
              eachPool((name, pool) ->
                  Map.of(
                      "id",
                      poolId(name),
                      "stats",
                      Map.of(
                          "stored",
                          byReplicasUp(pool.storedBytes),
                          "max_avail",
                          byReplicasUp(1L << 32),
                          "objects",
                          10))));
      case "pg dump" ->
          Map.of(
              "pool_stats",
              eachPool((name, pool) ->
                  Map.of(
                      "poolid",
                      poolId(name),
                      "stat_sum",
                      Map.of(
                          "num_bytes",
                          pool.storedBytes + pool.holeBytes,
                          "num_read",
                          7,
                          "num_read_kb",
                          28,
                          "num_write",
                          2,
                          "num_write_kb",
                          8,
                          "num_object_copies",
                          30,
                          "num_objects_degraded",
                          isOsdDown ? 10 : 0))));
      case "health detail" -> Map.of("checks", checks);
      case "versions" -> Map.of("overall", versions);
      case "osd pool" -> {
        pool(argv.get(3)).quotaBytes = Long.parseLong(argv.getLast());
        yield "";
      }
      default -> throw new AssertionError(argv);
    };
  }

  /// As `ceph df` says it.
  private long byReplicasUp(long bytes) {
    return isOsdDown ? bytes * 3 / 2 : bytes;
  }

  private List<Object> eachPool(BiFunction<String, Pool, Object> row) {
    return pools.entrySet().stream().map(it -> row.apply(it.getKey(), it.getValue())).toList();
  }

  private int poolId(String name) {
    return List.copyOf(pools.keySet()).indexOf(name) + 1;
  }

  private Pool pool(String spec) {
    return Objects.requireNonNull(pools.get(spec.split("/", 2)[0]));
  }

  private Object rados(List<String> argv, Map<String, String> options) {
    var omap = Objects.requireNonNull(omaps.get(namespace(options)));
    return switch (argv.getFirst()) {
      case "lock" ->
          lock(argv.get(1), namespace(options), options.getOrDefault("--lock-cookie", ""));
      case "setomapval" -> {
        omap.put(argv.get(2), argv.get(3));
        yield "";
      }
      case "rmomapkey" -> {
        omap.remove(argv.get(2));
        yield "";
      }
      case "getomapval" -> {
        require(!omap.isEmpty(), 2);
        var value = omap.get(argv.get(2));
        yield value == null
            ? new CommandResult(1, "No such key: " + argv.get(2), "", Duration.ZERO, false)
            : dump(value);
      }
      default -> {
        require(!omap.isEmpty(), 2);
        var all = new StringBuilder();
        omap.forEach((key, value) -> all.append(key).append('\n').append(dump(value)));
        yield all.toString();
      }
    };
  }

  private Object lock(String verb, String namespace, String cookie) {
    switch (verb) {
      case "get" -> require(locks.putIfAbsent(namespace, cookie) == null, 16);
      case "break" -> require(locks.remove(namespace, cookie), 2);
      default -> {
        return Map.of(
            "lockers",
            Stream.ofNullable(locks.get(namespace))
                .map(it -> Map.of("name", "client.4123", "cookie", it))
                .toList());
      }
    }
    return "";
  }

  private static String dump(String value) {
    var bytes = value.getBytes(UTF_8);
    var dump = new StringBuilder("value (" + bytes.length + " bytes) :\n");
    for (int at = 0; at < bytes.length; at += 16) {
      dump.append(HexFormat.of().toHexDigits(at))
          .append("  ")
          .append(HexFormat.ofDelimiter(" ").formatHex(bytes, at, Math.min(at + 16, bytes.length)))
          .append("  |.|\n");
    }
    return dump.append(HexFormat.of().toHexDigits(bytes.length)).append("\n\n").toString();
  }

  private Object rbd(List<String> argv, Map<String, String> options, ByteBuffer input) {
    var verb = argv.removeFirst();
    if (Set.of("snap", "trash", "namespace", "device", "config").contains(verb)) {
      verb += " " + argv.removeFirst();
    }
    var spec = argv.stream().filter(word -> !word.equals("-")).findFirst().orElse("");
    return switch (verb) {
      case "namespace ls" ->
          omaps.keySet().stream()
              .filter(name -> name.startsWith(spec + "/"))
              .map(name -> Map.of("name", name.substring(spec.length() + 1)))
              .toList();
      case "config pool" ->
          List.of(
              Map.of(
                  "name", "rbd_default_data_pool", "value", pool(argv.getLast()).defaultDataPool));
      case "device list" -> {
        if (!options.containsKey("--device-type")) {
          yield mapped.keySet().stream()
              .map(name -> Map.of("pool", "rbd", "name", name, "snap", "-", "device", "/dev/rbd0"))
              .toList();
        }
        require(!mounted.isEmpty(), 22); // as where rbd-nbd is not installed
        yield mounted.keySet().stream()
            .map(name -> Map.of("pool", "rbd", "image", name, "snap", "", "device", "/dev/" + name))
            .toList();
      }
      case "ls" ->
          options.containsKey("--long")
              ? in(spec, false)
                  .filter(it -> !it.name.equals(unreadable))
                  .flatMap(InMemoryCeph::rows)
                  .toList()
              : in(spec, false).map(it -> it.name).toList();
      case "trash ls" -> in(spec, true).map(it -> Map.of("id", id(it), "name", it.name)).toList();
      case "du" ->
          Map.of("images", in(namespace(options), false).flatMap(InMemoryCeph::sizes).toList());
      case "info" ->
          info(spec.isEmpty() ? byId(options.getOrDefault("--image-id", "")) : image(spec));
      case "status" ->
          Map.of(
              "watchers",
              image(spec).watched ? List.of(Map.of("address", "10.0.0.7:0/1")) : List.of());
      case "snap ls" ->
          image(spec).snapshots.stream()
              .map(it ->
                  Map.of(
                      "id",
                      it.id,
                      "name",
                      it.name,
                      "size",
                      it.sizeBytes,
                      "protected",
                      "" + it.isProtected,
                      "timestamp",
                      LONG_AGO))
              .toList();
      case "diff" ->
          diff(spec, options).stream()
              .map(it ->
                  Map.of(
                      "offset",
                      it.offset(),
                      "length",
                      it.lengthBytes(),
                      "exists",
                      "" + (it.kind() == ChangedExtent.Kind.WRITTEN)))
              .toList();
      case "export" -> read(find(spec), 0, (int) find(spec).sizeBytes);
      case "export-diff" -> export(find(spec), diff(spec, options));
      default -> {
        change(verb, spec, argv.getLast(), options, input);
        yield "";
      }
    };
  }

  private void change(
      String verb, String spec, String target, Map<String, String> options, ByteBuffer input) {
    long size = Long.parseLong(options.getOrDefault("--size", "0").replace("B", ""));
    switch (verb) {
      case "namespace create" -> omaps.put(spec, new TreeMap<>());
      case "create" -> add(spec, size, options);
      case "clone" -> {
        var parent = find(spec);
        var clone = add(target, parent.sizeBytes, options);
        clone.blocks.putAll(parent.blocks);
        clone.parent = spec;
      }
      case "snap create" -> {
        var image = image(spec);
        require(image.snapshots.stream().noneMatch(it -> it.name.equals(last(spec))), 17);
        var snapshot = new Content(++ids, last(spec), image.sizeBytes);
        snapshot.blocks.putAll(image.blocks);
        image.snapshots.add(snapshot);
      }
      case "rename", "snap rename" -> {
        var siblings =
            spec.contains("@") ? image(spec).snapshots.stream() : in(namespace(spec), false);
        require(siblings.noneMatch(it -> it.name.equals(last(target))), 17);
        find(spec).name = last(target);
      }
      case "snap rm" -> {
        require(!find(spec).isProtected, 16);
        image(spec).snapshots.remove(find(spec));
      }
      case "rm" -> {
        require(image(spec).snapshots.isEmpty(), 39);
        require(!image(spec).watched, 16);
        images.remove(image(spec));
      }
      case "snap protect", "snap unprotect" -> find(spec).isProtected = verb.equals("snap protect");
      case "snap rollback" -> {
        image(spec).blocks = new TreeMap<>(find(spec).blocks);
        image(spec).sizeBytes = find(spec).sizeBytes;
      }
      case "resize" -> {
        require(size >= image(spec).sizeBytes || options.containsKey("--allow-shrink"), 22);
        image(spec).sizeBytes = size;
        image(spec).blocks.tailMap(size).clear();
      }
      case "sparsify" ->
          image(spec).blocks.values().removeIf(block -> Arrays.equals(block, new byte[BLOCK]));
      case "import-diff" -> receive(image(spec), input.order(ByteOrder.LITTLE_ENDIAN));
      case "trash mv" -> image(spec).inTrash = true;
      case "trash rm" -> images.remove(byId(last(spec)));
      case "trash restore" -> {
        byId(last(spec)).inTrash = false;
        byId(last(spec)).name = options.getOrDefault("--image", "");
      }
      default -> throw new AssertionError(verb);
    }
  }

  // --- names

  private static void require(boolean condition, int errno) {
    if (!condition) {
      throw new Errno(errno);
    }
  }

  private static String namespace(String spec) {
    return spec.substring(0, spec.lastIndexOf('/'));
  }

  private static String namespace(Map<String, String> options) {
    var name = options.getOrDefault("--namespace", "");
    return options.get("--pool") + (name.isEmpty() ? "" : "/" + name);
  }

  private static String last(String spec) {
    return spec.replaceFirst(".*[/@]", "");
  }

  private static String id(Content image) {
    return Long.toHexString(image.id);
  }

  private Stream<Content> in(String namespace, boolean trash) {
    return images.stream().filter(it -> it.namespace.equals(namespace) && it.inTrash == trash);
  }

  synchronized Content image(String spec) {
    var name = last(spec.replaceFirst("@.*", ""));
    return in(namespace(spec), false)
        .filter(it -> it.name.equals(name))
        .findFirst()
        .orElseThrow(() -> new Errno(2));
  }

  private Content byId(String id) {
    return images.stream()
        .filter(it -> id(it).equals(id))
        .findFirst()
        .orElseThrow(() -> new Errno(2));
  }

  private Content find(String spec) {
    return spec.contains("@")
        ? image(spec).snapshots.stream()
            .filter(it -> it.name.equals(last(spec)))
            .findFirst()
            .orElseThrow(() -> new Errno(2))
        : image(spec);
  }

  private Content add(String spec, long sizeBytes, Map<String, String> options) {
    require(in(namespace(spec), false).noneMatch(it -> it.name.equals(last(spec))), 17);
    var image = new Content(++ids, last(spec), sizeBytes);
    image.namespace = namespace(spec);
    image.dataPool = options.getOrDefault("--data-pool", pool(spec).defaultDataPool);
    images.add(image);
    return image;
  }

  // --- responses

  private static Stream<Map<String, Object>> rows(Content image) {
    var head =
        new HashMap<String, Object>(
            Map.of("image", image.name, "id", id(image), "size", image.sizeBytes, "format", 2));
    if (!image.parent.isEmpty()) {
      head.put("parent", parent(image));
    }
    if (image.watched) {
      head.put("lock_type", "exclusive");
    }
    return Stream.concat(
        Stream.of(head),
        image.snapshots.stream()
            .map(it ->
                Map.<String, Object>of(
                    "image",
                    image.name,
                    "snapshot",
                    it.name,
                    "snapshot_id",
                    it.id,
                    "size",
                    it.sizeBytes,
                    "protected",
                    "" + it.isProtected)));
  }

  private static Map<String, String> parent(Content image) {
    var namespace = (namespace(image.parent) + "/").split("/", -1);
    return Map.of(
        "pool",
        namespace[0],
        "pool_namespace",
        namespace[1],
        "image",
        last(image.parent.replaceFirst("@.*", "")),
        "snapshot",
        last(image.parent));
  }

  private static Stream<Map<String, Object>> sizes(Content image) {
    var rows = new ArrayList<Map<String, Object>>();
    var before = new TreeMap<Long, byte[]>();
    for (var it : Stream.concat(image.snapshots.stream(), Stream.of(image)).toList()) {
      long used =
          changes(before, it, OBJECT).stream()
              .filter(change -> change.kind() == ChangedExtent.Kind.WRITTEN)
              .mapToLong(ChangedExtent::lengthBytes)
              .sum();
      rows.add(
          it == image
              ? Map.of("id", id(image), "used_size", used)
              : Map.of("id", id(image), "snapshot_id", it.id, "used_size", used));
      before = it.blocks;
    }
    return rows.stream();
  }

  private Map<String, Object> info(Content image) {
    require(!image.name.equals(unreadable), 2);
    var info =
        new HashMap<String, Object>(
            Map.of(
                "snapshot_count",
                image.snapshots.size(),
                "id",
                id(image),
                "size",
                image.sizeBytes,
                "object_size",
                OBJECT,
                "block_name_prefix",
                "rbd_data." + id(image),
                "features",
                List.of("layering"),
                "access_timestamp",
                LONG_AGO,
                "modify_timestamp",
                LONG_AGO));
    if (!image.parent.isEmpty()) {
      info.put("parent", parent(image));
    }
    if (!image.dataPool.isEmpty() && !image.namespace.equals(image.dataPool)) {
      info.put("data_pool", image.dataPool);
    }
    return info;
  }

  // --- bytes

  private List<ChangedExtent> diff(String spec, Map<String, String> options) {
    var since = options.get("--from-snap");
    var base =
        since == null
            ? new TreeMap<Long, byte[]>()
            : find(spec.replaceFirst("@.*", "") + "@" + since).blocks;
    return changes(base, find(spec), options.containsKey("--whole-object") ? OBJECT : BLOCK);
  }

  private static List<ChangedExtent> changes(
      TreeMap<Long, byte[]> base, Content now, long unitBytes) {
    return Stream.concat(base.keySet().stream(), now.blocks.keySet().stream())
        .filter(at -> at < now.sizeBytes && base.get(at) != now.blocks.get(at))
        .map(at -> at / unitBytes * unitBytes)
        .distinct()
        .sorted()
        .map(at ->
            new ChangedExtent(
                at,
                Math.min(unitBytes, now.sizeBytes - at),
                now.blocks.subMap(at, at + unitBytes).isEmpty()
                    ? ChangedExtent.Kind.EMPTIED
                    : ChangedExtent.Kind.WRITTEN))
        .toList();
  }

  private static byte[] read(Content content, long offset, int lengthBytes) {
    var bytes = new byte[lengthBytes];
    content
        .blocks
        .subMap(offset / BLOCK * BLOCK, offset + lengthBytes)
        .forEach((at, block) -> {
          long from = Math.max(at, offset);
          System.arraycopy(
              block,
              (int) (from - at),
              bytes,
              (int) (from - offset),
              (int) (Math.min(at + BLOCK, offset + lengthBytes) - from));
        });
    return bytes;
  }

  private static byte[] export(Content content, List<ChangedExtent> changes) {
    var out =
        ByteBuffer.allocate(64 + changes.stream().mapToInt(it -> 17 + (int) it.lengthBytes()).sum())
            .order(ByteOrder.LITTLE_ENDIAN);
    out.put(RbdDiffReader.BANNER)
        .put((byte) 't')
        .putInt(1)
        .put((byte) 'x')
        .put((byte) 's')
        .putLong(content.sizeBytes);
    for (var change : changes) {
      boolean written = change.kind() == ChangedExtent.Kind.WRITTEN;
      out.put((byte) (written ? 'w' : 'z')).putLong(change.offset()).putLong(change.lengthBytes());
      out.put(read(content, change.offset(), written ? (int) change.lengthBytes() : 0));
    }
    return Arrays.copyOf(out.put((byte) 'e').array(), out.position());
  }

  private static void receive(Content image, ByteBuffer diff) {
    diff.position(RbdDiffReader.BANNER.length);
    for (byte tag = diff.get(); tag != 'e'; tag = diff.get()) {
      long at = diff.getLong();
      long end = at + diff.getLong();
      require(end <= image.sizeBytes, 22);
      while (at < end) {
        long start = at / BLOCK * BLOCK;
        int length = (int) (Math.min(end, start + BLOCK) - at);
        var block = read(image, start, BLOCK);
        (tag == 'w' ? diff : ByteBuffer.allocate(BLOCK)).get(block, (int) (at - start), length);
        if (tag == 'z' && length == BLOCK) {
          image.blocks.remove(start);
        } else {
          image.blocks.put(start, block);
        }
        at += length;
      }
    }
  }
}
