package io.lumeo.doctor;

import static io.lumeo.storage.Advice.look;
import static io.lumeo.storage.Advice.manual;
import static io.lumeo.storage.Words.percent;
import static io.lumeo.storage.Words.quoted;
import static io.lumeo.storage.Words.roughBytes;

import io.lumeo.lvm.Checkup;
import io.lumeo.policies.Admission;
import io.lumeo.policies.MetadataNeed;
import io.lumeo.policies.SnapshotAdmission;
import io.lumeo.storage.Change;
import io.lumeo.storage.Change.Maintenance;
import io.lumeo.storage.Health;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import java.util.List;
import java.util.stream.Stream;

/// What can be wrong with thin pools and with Lumeo's own.
record PoolChecks(Host host, Findings findings) {

  void run() {
    for (var pool : host.inventory().pools()) {
      if (pool.isThin() && isOurs(pool)) {
        health(pool);
        fill(pool);
        growth(pool);
        host.thinPool(pool).ifPresent(facts -> thinPool(pool, facts));
      }
    }
  }

  /// What is exported or another host's is inactive here as it should be.
  private boolean isOurs(Pool pool) {
    var group = host.groupOf(pool);
    return group.uuid().equals(pool.uuid()) || group.health().state() != Health.State.UNKNOWN;
  }

  // --- how it is

  private void health(Pool pool) {
    var name = host.name(pool);
    var reason = Words.problem(pool.health());
    switch (pool.health().state()) {
      case OK -> {}
      case UNKNOWN ->
          findings.note(
              Trouble.POOL_INACTIVE,
              name,
              reason,
              "How full it is cannot be seen, and whether it would start neither.",
              List.of(
                  manual(
                      "It starts when one of its volumes is activated. If that fails, see \"A pool's metadata is damaged\" in the handbook.")));
      case DEGRADED -> degraded(pool, name, reason);
      case OUT_OF_SPACE ->
          findings.critical(
              Trouble.POOL_OUT_OF_SPACE,
              name,
              reason,
              "Whatever writes to a new place in any of its %s gets errors, and file systems turn"
                      .formatted(volumes(pool))
                  + " read-only.",
              host.advisor().extendWhatIsFull(pool));
      case READ_ONLY ->
          findings.critical(
              isMarked(pool) ? Trouble.POOL_NEEDS_CHECK : Trouble.POOL_READ_ONLY,
              name,
              reason,
              "Nothing can be written to any of its %s.".formatted(volumes(pool)),
              isMarked(pool) ? host.advisor().check(pool) : host.advisor().extendWhatIsFull(pool));
      case INVALID, FAILED ->
          findings.critical(
              Trouble.POOL_FAILED,
              name,
              reason,
              "None of its %s can be read or written.".formatted(volumes(pool)),
              host.advisor().repair(pool));
    }
  }

  private void degraded(Pool pool, String name, String reason) {
    if (isMarked(pool) || pool.parent() == null) {
      findings.critical(
          Trouble.POOL_NEEDS_CHECK,
          name,
          reason,
          "At the next trouble with its metadata the pool turns read-only. ",
          host.advisor().check(pool));
    } else {
      findings.warning(
          Trouble.VOLUME_DEGRADED,
          name,
          reason,
          "The next failure takes all that is on it.",
          VolumeChecks.redundancy(name));
    }
  }

  /// The kernel makes a pool read-only when it marks it for a check.
  private boolean isMarked(Pool pool) {
    return host.thinPool(pool).map(Checkup.ThinPool::needsCheck).orElse(false);
  }

  private String volumes(Pool pool) {
    return Words.count(host.volumesIn(pool).size(), "volume");
  }

  // --- how full it is

  private void fill(Pool pool) {
    if (!Host.isWritten(pool)) {
      return;
    }
    var metadata = pool.metadata();
    if (metadata != null) {
      metadataFill(pool, metadata);
      projection(pool, metadata);
    }
    var ratio = pool.data().ratio();
    if (ratio >= Limits.POOL_DATA.warning()) {
      findings.add(
          severity(ratio, Limits.POOL_DATA),
          Trouble.POOL_DATA_FULL,
          host.name(pool),
          "the data of pool %s is %s full, %s free"
              .formatted(host.name(pool), percent(ratio), roughBytes(pool.data().freeBytes())),
          "When it is full, writes to every volume of it wait and then fail, although the volumes"
              + " look as if they had room.",
          host.advisor().extendData(pool));
    }
  }

  static Severity severity(double ratio, Limits.Fill fill) {
    return ratio >= fill.critical() ? Severity.CRITICAL : Severity.WARNING;
  }

  private void metadataFill(Pool pool, Usage metadata) {
    if (metadata.ratio() >= Limits.POOL_METADATA.warning()) {
      findings.add(
          severity(metadata.ratio(), Limits.POOL_METADATA),
          Trouble.POOL_METADATA_FULL,
          host.name(pool),
          "the metadata of pool %s is %s full, %s free"
              .formatted(
                  host.name(pool), percent(metadata.ratio()), roughBytes(metadata.freeBytes())),
          "When it is full, the whole pool turns read-only and needs a repair, however much data"
              + " space is free.",
          host.advisor().extendMetadata(pool));
    }
  }

  /// Metadata grow with the data that is mapped and with snapshots that depart from their origins.
  /// What is too small is seen before anything fills.
  private void projection(Pool pool, Usage metadata) {
    var needed = MetadataNeed.bytes(pool);
    if (needed > metadata.sizeBytes() && metadata.ratio() < Limits.POOL_METADATA.warning()) {
      findings.warning(
          Trouble.POOL_METADATA_FILLS_FIRST,
          host.name(pool),
          "the metadata of pool %s have %s, and take %s when its data are full"
              .formatted(host.name(pool), roughBytes(metadata.sizeBytes()), roughBytes(needed)),
          "They are full when the data are at %s, and then nothing can be written any more."
              .formatted(percent((double) metadata.sizeBytes() / needed)),
          host.advisor().extendMetadata(pool));
    }
  }

  // --- who makes it larger

  private void growth(Pool pool) {
    long promised = promisedBytes(pool);
    var self = pool.selfExtension();
    if (self == null) {
      nobodyExtends(pool, promised);
      return;
    }
    if (!self.watched()) {
      unwatched(pool, self);
    } else if (pool.data().ratio() * 100 > self.thresholdPercent() + 2) {
      overdue(pool, self);
    }
    groupHasRoom(pool, self);
    overPromised(pool, promised);
  }

  private long promisedBytes(Pool pool) {
    return host.volumesIn(pool).stream()
        .filter(volume -> volume.kind() == Volume.Kind.THIN)
        .mapToLong(Volume::sizeBytes)
        .sum();
  }

  private void nobodyExtends(Pool pool, long promised) {
    if (promised <= pool.data().sizeBytes() || pool.parent() == null) {
      return;
    }
    findings.warning(
        Trouble.POOL_OVER_PROVISIONED,
        host.name(pool),
        "pool %s has %s and has promised %s to its volumes, and LVM does not extend it"
            .formatted(host.name(pool), roughBytes(pool.data().sizeBytes()), roughBytes(promised)),
        "Unless somebody extends it in time, it is full before its volumes are.",
        host.advisor()
            .propose(
                new Change.SetSelfExtension(
                    pool.uuid(), new Pool.SelfExtension(70, 20, true, null))));
  }

  /// Where nothing at all is watched, that is told once, of the host.
  private void unwatched(Pool pool, Pool.SelfExtension self) {
    if (host.lvm().filter(checkup -> !checkup.watching().daemonRuns()).isPresent()) {
      return;
    }
    findings.warning(
        Trouble.POOL_NOT_WATCHED,
        host.name(pool),
        "LVM is to extend pool %s at %d %%, and dmeventd was not told to watch it"
            .formatted(host.name(pool), self.thresholdPercent()),
        "It will not be extended and fills to the end.",
        host.maintain(pool.uuid(), Maintenance.MONITOR));
  }

  private void overdue(Pool pool, Pool.SelfExtension self) {
    findings.warning(
        Trouble.POOL_NOT_EXTENDED,
        host.name(pool),
        "pool %s is %s full and LVM should have extended it at %d %%"
            .formatted(host.name(pool), percent(pool.data().ratio()), self.thresholdPercent()),
        "The extension has failed or dmeventd does not see the pool; it will fill.",
        Stream.concat(
                host.advisor().extendData(pool).stream(), Stream.of(look("journalctl -u dm-event")))
            .toList());
  }

  private void groupHasRoom(Pool pool, Pool.SelfExtension self) {
    var group = host.groupOf(pool);
    long step = pool.data().sizeBytes() / 100 * self.stepPercent();
    if (group.data().freeBytes() < step) {
      findings.warning(
          Trouble.GROUP_CANNOT_EXTEND,
          group.name(),
          "group %s has %s free, and the next extension of pool %s needs %s"
              .formatted(
                  group.name(),
                  roughBytes(group.data().freeBytes()),
                  host.name(pool),
                  roughBytes(step)),
          "The extension will fail and the pool will then fill.",
          host.advisor().addDevice(group));
    }
  }

  private void overPromised(Pool pool, long promised) {
    long reachable = pool.data().sizeBytes() + host.groupOf(pool).data().freeBytes();
    if (promised > reachable) {
      findings.note(
          Trouble.POOL_OVER_PROVISIONED,
          host.name(pool),
          "pool %s has promised %s to its volumes, and with all of its group it has %s"
              .formatted(host.name(pool), roughBytes(promised), roughBytes(reachable)),
          "That is what thin volumes are for, as long as somebody watches how full it gets.",
          host.advisor().addDevice(host.groupOf(pool)));
    }
  }

  // --- what only LVM says

  private void thinPool(Pool pool, Checkup.ThinPool facts) {
    transactionId(pool, facts);
    spare(pool);
    snapshotsRefused(pool);
    var name = host.name(pool);
    if (facts.discards().equals("ignore")) {
      findings.note(
          Trouble.DISCARDS_IGNORED,
          name,
          "pool %s ignores discards".formatted(name),
          "What file systems on it free never comes back, so that it only ever fills; to change"
              + " that it must be inactive.",
          host.advisor().propose(new Change.SetDiscards(pool.uuid(), "passdown")));
    }
    if (facts.metadataSnapshotHeld()) {
      findings.note(
          Trouble.METADATA_SNAPSHOT_HELD,
          name,
          "somebody has reserved a metadata snapshot of pool %s".formatted(name),
          "Metadata blocks that are replaced stay in use until it is released. If no thin_delta or"
              + " thin_ls runs now, one was cut short.",
          List.of(
              look("pgrep -a thin_"),
              manual(
                  "If nothing reads it, send the pool the message release_metadata_snap; see dmsetup(8).")));
    }
  }

  private void transactionId(Pool pool, Checkup.ThinPool facts) {
    var reported = facts.reportedTransaction();
    var kernel = facts.kernelTransaction();
    if (reported.isEmpty() || kernel.isEmpty() || reported.getAsLong() == kernel.getAsLong()) {
      return;
    }
    var name = host.name(pool);
    findings.critical(
        Trouble.TRANSACTION_ID_MISMATCH,
        name,
        "pool %s is at transaction %d and LVM's metadata at %d"
            .formatted(name, kernel.getAsLong(), reported.getAsLong()),
        "LVM will refuse every change of the pool and, once it is inactive, to start it again; most"
            + " often a vgcfgrestore did this. Keep it active and copy the data off first.",
        List.of(
            look("dmsetup status --target thin-pool"),
            look("lvs -o+transaction_id " + quoted(name))));
  }

  private void spare(Pool pool) {
    var metadata = pool.metadata();
    var group = host.lvm().flatMap(checkup -> checkup.group(host.groupOf(pool).uuid()));
    if (metadata == null || group.isEmpty() || group.get().spareBytes() >= metadata.sizeBytes()) {
      return;
    }
    long spare = group.get().spareBytes();
    var name = host.name(pool);
    findings.warning(
        Trouble.NO_METADATA_SPARE,
        name,
        spare == 0
            ? "group %s has no spare for the metadata of pool %s"
                .formatted(host.groupOf(pool).name(), name)
            : "the spare of group %s has %s and the metadata of pool %s %s"
                .formatted(
                    host.groupOf(pool).name(),
                    roughBytes(spare),
                    name,
                    roughBytes(metadata.sizeBytes())),
        "When the metadata must be repaired, a group that is full has nowhere to put them.",
        List.of(
            manual(
                "Keep %s free in the group. LVM makes a spare with the next pool or repair."
                    .formatted(roughBytes(metadata.sizeBytes() - spare)))));
  }

  private void snapshotsRefused(Pool pool) {
    if (Host.isWritten(pool)
        && SnapshotAdmission.thin(pool) instanceof Admission.Refused refused
        && !host.volumesIn(pool).isEmpty()) {
      findings.warning(
          Trouble.SNAPSHOTS_REFUSED,
          host.name(pool),
          refused.reason(),
          "The next snapshot, by hand or by a policy, fails.",
          refused.reason().contains("metadata")
              ? host.advisor().extendMetadata(pool)
              : host.advisor().extendData(pool));
    }
  }
}
