package io.lumeo.lvm.report;

import io.lumeo.lvm.health.LvmHealthEvaluator;
import io.lumeo.lvm.plan.LvmNameRules;
import io.lumeo.lvm.transfer.ThinDeltaReader;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A logical volume as LVM reports it, hidden ones too, with its segments. Sizes are bytes.
///
/// @param row the fields of the volume
/// @param segments its segments by start, empty when LVM reported none
/// @param uuid its identity for Lumeo: see [io.lumeo.lvm.inventory.VolumeUuidResolver]
public record LogicalVolumeRow(LvmReportRow row, List<LvmSegmentRow> segments, String uuid) {
  public LogicalVolumeRow {
    segments = List.copyOf(segments);
  }

  public LogicalVolumeRow(LvmReportRow row, List<LvmSegmentRow> segments) {
    this(row, segments, row.text("lv_uuid"));
  }

  /// The UUID that LVM and the device mapper know.
  public String lvmUuid() {
    return row.text("lv_uuid");
  }

  /// Whether a rollback created it in place of another logical volume.
  public boolean isReplacement() {
    return VolumeTags.identityIn(row.list("lv_tags")).isPresent();
  }

  /// The name without the brackets that LVM puts round a hidden one.
  public String name() {
    return stripBrackets(row.text("lv_name"));
  }

  /// Whether LVM shows it in brackets: a part of another volume, or a snapshot that is being
  /// merged.
  public boolean hidden() {
    return row.text("lv_name").startsWith("[");
  }

  public String group() {
    return row.text("vg_name");
  }

  /// `group/name`, as LVM's commands take it.
  public String fullName() {
    return group() + "/" + name();
  }

  /// `/dev/group/name`, or null for pools and hidden volumes.
  public @Nullable String path() {
    var path = row.text("lv_path");
    return path.isEmpty() ? null : path;
  }

  /// Its name in `dmsetup`.
  public String deviceName() {
    return LvmNameRules.deviceName(group(), name());
  }

  public String deviceMapperPath() {
    return row.text("lv_dm_path");
  }

  public LogicalVolumeAttributes attributes() {
    return new LogicalVolumeAttributes(new LvmAttributeString(row.text("lv_attr")));
  }

  public long sizeBytes() {
    return row.numberOrZero("lv_size");
  }

  /// The metadata size of a thin pool; otherwise 0.
  public long metadataBytes() {
    return row.numberOrZero("lv_metadata_size");
  }

  /// The `lv_layout` values: `linear`, `striped`, `raid1`, `thin` and `sparse`, `thin` and `pool`,
  /// …
  public Set<String> layout() {
    return new TreeSet<>(row.list("lv_layout"));
  }

  /// The `lv_role` values: `public` or `private`, `origin`, `snapshot`, `thinsnapshot`, …
  public Set<String> role() {
    return new TreeSet<>(row.list("lv_role"));
  }

  /// The name of its thin pool, empty when it has none. LVM names caches and VDO pools in the same
  /// field.
  public String pool() {
    return isThin() ? stripBrackets(row.text("pool_lv")) : "";
  }

  public String poolUuid() {
    return isThin() ? row.text("pool_lv_uuid") : "";
  }

  /// The name of its origin as far as LVM still knows: a merge of a sibling can empty it.
  public String origin() {
    return isCached() ? "" : stripBrackets(row.text("origin"));
  }

  /// The uuid of the volume that it is a snapshot or clone of, or empty. The tag takes precedence,
  /// because a rollback clears or changes LVM's record. For a copy it is the volume on the source.
  public String originUuid() {
    return VolumeTags.originIn(row.list("lv_tags"))
        .orElseGet(() -> isCached() || isReplacement() ? "" : row.text("origin_uuid"));
  }

  /// Whether dm-cache or dm-writecache lies in front of it: lvmcache(7).
  public boolean isCached() {
    var layout = row.list("lv_layout");
    return layout.equals(List.of("cache")) || layout.equals(List.of("writecache"));
  }

  /// The name of the hidden volume that is its cache, if it is cached.
  public Optional<String> cache() {
    return isCached() ? Optional.of(stripBrackets(row.text("pool_lv"))) : Optional.empty();
  }

  /// The name of the hidden volume behind its cache, if it is cached.
  Optional<String> cacheOrigin() {
    return isCached() ? Optional.of(stripBrackets(row.text("origin"))) : Optional.empty();
  }

  public long originBytes() {
    return row.numberOrZero("origin_size");
  }

  /// The creation time, or null if unknown. A snapshot recreated for a merge keeps the original's
  /// time; otherwise retention would take it for today's newest and delete the real one.
  public @Nullable Instant createdAt() {
    var before = VolumeTags.createdIn(row.list("lv_tags"));
    if (before.isPresent()) {
      return before.get();
    }
    var seconds = row.number("lv_time");
    return seconds.isPresent() ? Instant.ofEpochSecond(seconds.getAsLong()) : null;
  }

  /// The position of a snapshot in the order of creation. LVM gives a new thin volume a higher id
  /// than all others of its pool; classic snapshots and replacements have a tag.
  public Optional<Long> sequence() {
    return VolumeTags.sequenceIn(row.list("lv_tags"))
        .or(() -> isThinSnapshot() ? Optional.of(ThinDeltaReader.thinId(this)) : Optional.empty());
  }

  public Set<String> tags() {
    return new TreeSet<>(row.list("lv_tags"));
  }

  public String profile() {
    return row.text("lv_profile");
  }

  public boolean active() {
    return !row.text("lv_active").isEmpty() && !row.text("lv_active").equals("0");
  }

  public TriState open() {
    return row.flag("lv_device_open");
  }

  public boolean readOnly() {
    return row.text("lv_permissions").startsWith("read-only");
  }

  public TriState suspended() {
    return row.flag("lv_suspended");
  }

  /// Whether `lvchange -ay` leaves it inactive, silently, unless it is given `-K`.
  public boolean skipsActivation() {
    return row.flag("lv_skip_activation").isYes();
  }

  public boolean merging() {
    return row.flag("lv_merging").isYes();
  }

  public boolean converting() {
    return row.flag("lv_converting").isYes();
  }

  public boolean mergeFailed() {
    return row.flag("lv_merge_failed").isYes();
  }

  /// Whether it is a classic snapshot whose content is lost: its store overflowed or was truncated.
  public boolean snapshotInvalid() {
    return row.flag("lv_snapshot_invalid").isYes()
        || attributes().isInvalid()
        || (dataPercent().orElse(0) > 100 && isClassicSnapshot());
  }

  /// Whether the kernel confirms that a classic snapshot fits into its store. LVM reports no usage
  /// while it is inactive, and rounds a small excess to 100 %.
  public boolean hasIntactStore() {
    return !snapshotInvalid() && dataPercent().orElse(100) < 100;
  }

  public TriState checkNeeded() {
    return row.flag("lv_check_needed");
  }

  /// `partial`, `out_of_data`, `refresh needed`, …; empty if healthy.
  public String healthStatus() {
    return row.text("lv_health_status");
  }

  /// Whether this thin pool fails writes when full instead of queuing them.
  public boolean errorsWhenFull() {
    return row.text("lv_when_full").equals("error");
  }

  /// A thin pool's `ignore`, `nopassdown` or `passdown`; empty for other volumes.
  public String discards() {
    return segments.isEmpty() ? "" : segments.getFirst().discards();
  }

  /// Whether the volume is registered with dmeventd.
  public boolean monitored() {
    return segments.stream().anyMatch(LvmSegmentRow::monitored);
  }

  public OptionalDouble dataPercent() {
    return row.percent("data_percent");
  }

  public OptionalDouble metadataPercent() {
    return row.percent("metadata_percent");
  }

  /// The kernel's `major:minor`, or `none` while it is inactive.
  public String deviceNumber() {
    var major = row.number("lv_kernel_major");
    var minor = row.number("lv_kernel_minor");
    return major.isPresent() && minor.isPresent()
        ? major.getAsLong() + ":" + minor.getAsLong()
        : "none";
  }

  public boolean historical() {
    return row.flag("lv_historical").isYes();
  }

  public boolean isThinPool() {
    return layout().containsAll(Set.of("thin", "pool"));
  }

  /// Whether LVM has noted this transaction id for a thin pool, or none.
  public boolean hasTransaction(long id) {
    return segments.stream().allMatch(segment -> segment.transactionId().orElse(id) == id);
  }

  /// Whether it is a thin volume, a thin snapshot or both; its attribute letter hides that when it
  /// is the origin of a classic snapshot too.
  public boolean isThin() {
    return layout().containsAll(Set.of("thin", "sparse"));
  }

  public boolean isClassicSnapshot() {
    return role().contains("thicksnapshot");
  }

  /// Whether it is a thin snapshot in purpose. LVM calls anything from `lvcreate -s` one, including
  /// VM and container disks. For Lumeo's volumes tags decide, even after LVM forgets the origin;
  /// for others, whether it is set up for writing.
  public boolean isThinSnapshot() {
    var tags = tags();
    if (!isThin() || tags.contains(VolumeTags.CLONE)) {
      return false;
    }
    boolean hasOrigin =
        !originUuid().isEmpty() || (role().contains("thinsnapshot") && !isReplacement());
    boolean isAtRest = readOnly() || (skipsActivation() && !open().isYes());
    return hasOrigin
        && (tags.contains(VolumeTags.MANAGED) || isAtRest || LvmHealthEvaluator.isMerging(this));
  }

  /// Whether it has classic snapshots: then it cannot be extended while active.
  public boolean hasClassicSnapshots() {
    return role().contains("thickorigin") || role().contains("multithickorigin");
  }

  private static String stripBrackets(String name) {
    return name.startsWith("[") && name.endsWith("]") ? name.substring(1, name.length() - 1) : name;
  }
}
