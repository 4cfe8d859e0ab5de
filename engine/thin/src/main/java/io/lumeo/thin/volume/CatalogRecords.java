package io.lumeo.thin.volume;

import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.thin.AutoExtendConfig;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolShutdownRecord;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.VolumeCatalog.Entry;
import io.lumeo.thin.volume.VolumeCatalog.PendingRollback;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Formats and parses the records of a [VolumeCatalog]: a type, and fields of the form `key=value`.
final class CatalogRecords {
  static final String SHUTDOWN_RECORD = "closed";

  static final String HOLDERS = "holders";

  /// Marks a timeout that a user has set. Releases up to 0.4.0 also stored their default.
  private static final String TIMEOUT_IS_SET = "no-space-timeout-set";

  private static final Duration FORMER_DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_.:,/@=-]*");

  private CatalogRecords() {}

  static String format(Entry entry) {
    return "put" + join(fields(entry));
  }

  static String format(ThinDeviceId id, VolumeHolders record, Path catalog) throws IOException {
    var list =
        record.entries().stream()
            .map(it -> it.serialized().encode())
            .collect(Collectors.joining(","));
    return HOLDERS
        + join(
            new TreeMap<>(
                Map.of("id", id.toString(), "directory", directoryInode(catalog), "list", list)));
  }

  static String directoryInode(Path catalog) throws IOException {
    return String.valueOf(
        Files.getAttribute(catalog.toAbsolutePath().resolveSibling("."), "unix:ino"));
  }

  static String format(PendingRollback rollback) {
    var fields = fields(rollback.entry());
    fields.put("at", Integer.toString(rollback.snapshotTime()));
    return "rollback" + join(fields);
  }

  static String format(PoolShutdownRecord shutdownRecord) {
    var checksums = new StringJoiner(",");
    new TreeMap<>(shutdownRecord.checksums())
        .forEach((block, checksum) -> checksums.add(block + ":" + Integer.toHexString(checksum)));
    var fields = new TreeMap<String, String>();
    fields.put("mapping-root", Long.toString(shutdownRecord.mappingRoot()));
    fields.put("details-root", Long.toString(shutdownRecord.detailsRoot()));
    fields.put("checksums", checksums.toString());
    return SHUTDOWN_RECORD + join(fields);
  }

  static PoolShutdownRecord parseShutdownRecord(Map<String, String> fields) {
    var checksums = new HashMap<Long, Integer>();
    for (var pair : required(fields, "checksums").split(",", -1)) {
      int colon = pair.indexOf(':');
      checksums.put(
          Long.parseLong(pair.substring(0, colon)),
          Integer.parseUnsignedInt(pair.substring(colon + 1), 16));
    }
    return new PoolShutdownRecord(
        Long.parseLong(required(fields, "mapping-root")),
        Long.parseLong(required(fields, "details-root")),
        checksums);
  }

  private static Map<String, String> fields(Entry entry) {
    var volume = entry.volume();
    var fields = new TreeMap<String, String>();
    fields.put("id", volume.id().toString());
    fields.put("name", volume.name());
    fields.put("size", Long.toString(volume.sizeBytes()));
    fields.put("kind", volume.kind().name());
    fields.put("transaction", Long.toString(entry.transactionId()));
    fields.put("time", Integer.toString(entry.creationTime()));
    if (entry.settledTime() != entry.creationTime()) {
      fields.put("settled", Integer.toString(entry.settledTime()));
    }
    putIfPresent(fields, "origin", volume.origin());
    putIfPresent(fields, "origin-id", entry.originId());
    putIfPresent(fields, "created", volume.createdAt());
    putIfPresent(fields, "quota", volume.quotaBytes());
    putIfPresent(fields, "external", volume.externalOrigin());
    var fingerprint = volume.originFingerprint();
    if (fingerprint != null) {
      fields.put("external-digest", fingerprint.digest());
      putIfPresent(fields, "external-stamp", fingerprint.stamp());
    }
    putIfPresent(fields, "uuid", volume.restoredUuid());
    if (!volume.lostRanges().isEmpty()) {
      fields.put(
          "lost",
          volume.lostRanges().stream()
              .map(range -> range.begin() + ":" + range.end() + ":" + range.source())
              .collect(Collectors.joining(",")));
    }
    if (!volume.tags().isEmpty()) {
      fields.put("tags", String.join(",", volume.tags()));
    }
    return fields;
  }

  static Entry entry(Map<String, String> fields) {
    var created = fields.get("created");
    var quota = fields.get("quota");
    var digest = fields.get("external-digest");
    var volume =
        new ThinVolume(
            required(fields, "name"),
            new ThinDeviceId(Integer.parseInt(required(fields, "id"))),
            Long.parseLong(required(fields, "size")),
            ThinVolume.Kind.valueOf(required(fields, "kind")),
            fields.get("origin"),
            created == null ? null : Instant.parse(created),
            tags(fields.get("tags")),
            quota == null ? null : Long.valueOf(quota),
            fields.get("external"),
            digest == null ? null : new OriginFingerprint(digest, fields.get("external-stamp")),
            fields.get("uuid"),
            lostRanges(fields.get("lost")));
    var originId = fields.get("origin-id");
    return new Entry(
        volume,
        Long.parseLong(required(fields, "transaction")),
        Integer.parseInt(required(fields, "time")),
        originId == null ? null : new ThinDeviceId(Integer.parseInt(originId)),
        Integer.parseInt(fields.getOrDefault("settled", required(fields, "time"))));
  }

  private static List<LostRange> lostRanges(@Nullable String joined) {
    return joined == null
        ? List.of()
        : Stream.of(joined.split(",", -1))
            .map(range -> range.split(":", -1))
            .map(parts ->
                new LostRange(
                    Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2])))
            .toList();
  }

  private static SortedSet<String> tags(@Nullable String joined) {
    return joined == null
        ? Collections.emptySortedSet()
        : Collections.unmodifiableSortedSet(new TreeSet<>(List.of(joined.split(","))));
  }

  static String format(PoolOptions options, long changes, UUID uuid, long dataBlockBytes) {
    var fields = new TreeMap<String, String>();
    fields.put("changes", Long.toString(changes));
    fields.put("uuid", uuid.toString());
    if (dataBlockBytes != 0) {
      fields.put("block-size", Long.toString(dataBlockBytes));
    }
    fields.put("low-water-blocks", Long.toString(options.lowWaterBlocks()));
    fields.put("zero", Boolean.toString(options.zeroNewBlocks()));
    fields.put("discard", options.discard().name());
    fields.put("read-only", Boolean.toString(options.readOnly()));
    fields.put("error-if-no-space", Boolean.toString(options.errorIfNoSpace()));
    fields.put("no-space-timeout", options.noSpaceTimeout().toString());
    if (options.noSpaceTimeout().isPositive()) {
      fields.put(TIMEOUT_IS_SET, "true");
    }
    fields.put("commit-period", options.commitPeriod().toString());
    fields.put("metadata-cache", Long.toString(options.metadataCacheBytes()));
    if (options.reserveSpace()) {
      fields.put("reserve-space", "true");
    }
    var extension = options.autoExtension();
    if (extension != null) {
      switch (extension.step()) {
        case AutoExtendConfig.Fixed(long bytes) -> fields.put("extend-step", Long.toString(bytes));
        case AutoExtendConfig.Proportional(int threshold, int step) -> {
          fields.put("extend-at-percent", Integer.toString(threshold));
          fields.put("extend-by-percent", Integer.toString(step));
        }
      }
      fields.put("extend-maximum", Long.toString(extension.maximumBytes()));
    }
    return "options" + join(fields);
  }

  static PoolOptions options(Map<String, String> fields) {
    var step = extensionStep(fields);
    return new PoolOptions(
        Long.parseLong(required(fields, "low-water-blocks")),
        Boolean.parseBoolean(required(fields, "zero")),
        DiscardMode.valueOf(required(fields, "discard")),
        Boolean.parseBoolean(required(fields, "read-only")),
        Boolean.parseBoolean(required(fields, "error-if-no-space")),
        noSpaceTimeout(fields),
        step == null
            ? null
            : new AutoExtendConfig(step, Long.parseLong(required(fields, "extend-maximum"))),
        Long.parseLong(required(fields, "metadata-cache")),
        Duration.parse(required(fields, "commit-period")),
        Boolean.parseBoolean(fields.get("reserve-space")));
  }

  private static Duration noSpaceTimeout(Map<String, String> fields) {
    var stored = Duration.parse(required(fields, "no-space-timeout"));
    return stored.equals(FORMER_DEFAULT_TIMEOUT) && !fields.containsKey(TIMEOUT_IS_SET)
        ? PoolOptions.DEFAULT.noSpaceTimeout()
        : stored;
  }

  private static AutoExtendConfig.@Nullable Step extensionStep(Map<String, String> fields) {
    var threshold = fields.get("extend-at-percent");
    if (threshold != null) {
      return new AutoExtendConfig.Proportional(
          Integer.parseInt(threshold), Integer.parseInt(required(fields, "extend-by-percent")));
    }
    var bytes = fields.get("extend-step");
    return bytes == null ? null : new AutoExtendConfig.Fixed(Long.parseLong(bytes));
  }

  private static void putIfPresent(Map<String, String> fields, String key, @Nullable Object value) {
    if (value != null) {
      fields.put(key, value.toString());
    }
  }

  static String required(Map<String, String> fields, String key) {
    var value = fields.get(key);
    if (value == null) {
      throw new IllegalArgumentException("missing field " + key);
    }
    return value;
  }

  private static String join(Map<String, String> fields) {
    var text = new StringBuilder();
    fields.forEach((key, value) -> text.append(' ').append(key).append('=').append(encode(value)));
    return text.toString();
  }

  /// Keeps values human-readable: encodes only those that contain separators or could be mistaken
  /// for encoded text.
  private static String encode(String value) {
    return PLAIN.matcher(value).matches()
        ? value
        : URLEncoder.encode(value, StandardCharsets.UTF_8);
  }

  /// Parses the `key=value` fields after the first space, which is at index `space`.
  static Map<String, String> fields(String record, int space) {
    var fields = new HashMap<String, String>();
    boolean isPlain = record.indexOf('%') < 0 && record.indexOf('+') < 0;
    for (int begin = space + 1, stop; begin > 0 && begin < record.length(); begin = stop + 1) {
      int next = record.indexOf(' ', begin);
      stop = next < 0 ? record.length() : next;
      int equals = record.indexOf('=', begin);
      var value = record.substring(equals + 1, stop);
      fields.put(
          record.substring(begin, equals),
          isPlain ? value : URLDecoder.decode(value, StandardCharsets.UTF_8));
    }
    return fields;
  }
}
