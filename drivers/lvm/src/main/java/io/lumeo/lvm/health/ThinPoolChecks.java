package io.lumeo.lvm.health;

import static io.lumeo.common.text.HumanFormat.bytes;
import static io.lumeo.common.text.HumanFormat.percent;
import static io.lumeo.common.text.HumanFormat.requiredBytes;
import static io.lumeo.common.text.HumanFormat.shellQuote;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.lvm.report.DmTargetStatus;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import java.util.List;
import java.util.stream.Stream;

/// LVM-specific health checks of thin pools.
record ThinPoolChecks(LvmHealthCheckContext host, ProblemCollector problems) {
  void run() {
    for (var pool : host.inventory().pools()) {
      if (pool.isThin() && isLocal(pool)) {
        checkHealth(pool);
        checkAutoExtend(pool);
        checkTransactionId(pool);
        checkSpare(pool);
        checkSettings(pool);
      } else if (pool.isThin()) {
        problems.exempt(ProblemCode.POOL_NOT_MONITORED, pool.uuid());
        problems.exempt(ProblemCode.POOL_METADATA_FILLS_FIRST, pool.uuid());
      }
    }
  }

  /// Exported and foreign pools are expected to be inactive here.
  private boolean isLocal(Pool pool) {
    return group(pool).health().state() != HealthStatus.State.UNKNOWN;
  }

  /// A pool's health state does not distinguish the needs-check flag from a lost mirror or full
  /// metadata.
  private void checkHealth(Pool pool) {
    var reason = pool.health().reason();
    var state = pool.health().state();
    boolean isMarked = host.state().needsCheck(host.row(pool.uuid()));
    if (state == HealthStatus.State.UNKNOWN) {
      problems.add(
          ProblemCode.POOL_INACTIVE,
          pool,
          reason,
          List.of(
              manual(
                  "Activate one of the pool's volumes to start the pool. If that fails,"
                      + " see \"A pool's metadata is damaged\" in the troubleshooting guide.")));
    } else if (isMarked
        && (state == HealthStatus.State.DEGRADED || state == HealthStatus.State.READ_ONLY)) {
      problems.add(ProblemCode.POOL_NEEDS_CHECK, pool, reason, List.of());
      problems.exempt(ProblemCode.POOL_READ_ONLY, pool.uuid());
    } else if (state == HealthStatus.State.DEGRADED) {
      problems.add(
          ProblemCode.VOLUME_DEGRADED,
          pool,
          reason,
          LvmVolumeChecks.redundancyRemedies(host, name(pool)));
      problems.exempt(ProblemCode.POOL_NEEDS_CHECK, pool.uuid());
    }
  }

  // --- auto-extension

  private void checkAutoExtend(Pool pool) {
    long provisioned = provisionedBytes(pool);
    var autoExtend = pool.autoExtend();
    if (autoExtend == null) {
      checkFixedSizePool(pool, provisioned);
      return;
    }
    if (!host.state().settings().monitorAlive()) {
      problems.exempt(ProblemCode.POOL_NOT_MONITORED, pool.uuid()); // reported once per host
    }
    if (autoExtend.monitored() && pool.data().ratio() * 100 > autoExtend.thresholdPercent() + 2) {
      reportOverdue(pool, autoExtend);
    }

    checkOverProvisioning(pool, provisioned);
  }

  private long provisionedBytes(Pool pool) {
    return host.volumesIn(pool).stream()
        .filter(volume -> volume.kind() == Volume.Kind.THIN)
        .mapToLong(Volume::sizeBytes)
        .sum();
  }

  private void checkFixedSizePool(Pool pool, long provisioned) {
    if (provisioned <= pool.data().sizeBytes()) {
      return;
    }
    problems.add(
        ProblemCode.POOL_OVER_PROVISIONED,
        pool,
        "pool %s has a size of %s, but its volumes total %s and LVM does not auto-extend the pool"
            .formatted(name(pool), bytes(pool.data().sizeBytes()), bytes(provisioned)),
        host.advisor()
            .propose(
                Change.SetProperties.of(
                    pool.uuid(),
                    PropertyTable.AUTO_EXTEND,
                    new AutoExtend.ByPercent(70, 20, AutoExtend.UNLIMITED))));
  }

  private void reportOverdue(Pool pool, Pool.AutoExtendRule autoExtend) {
    problems.add(
        ProblemCode.POOL_NOT_EXTENDED,
        pool,
        "pool %s is %s full and LVM should have extended it at %d %%"
            .formatted(name(pool), percent(pool.data().ratio()), autoExtend.thresholdPercent()),
        Stream.concat(
                host.advisor().extendData(pool).stream(),
                Stream.of(host.diagnosticCommand("journalctl -u dm-event")))
            .toList());
  }

  private void checkOverProvisioning(Pool pool, long provisioned) {
    long reachable = pool.data().sizeBytes() + group(pool).data().freeBytes();
    if (provisioned > reachable) {
      problems.add(
          ProblemCode.POOL_OVER_PROVISIONED,
          pool,
          true,
          "the volumes of pool %s total %s, but its volume group lets it grow to only %s"
              .formatted(name(pool), bytes(provisioned), bytes(reachable)),
          host.advisor().addDevice(group(pool)));
    }
  }

  // --- settings and metadata

  private void checkSettings(Pool pool) {
    var name = name(pool);
    if (host.row(pool.uuid()).discards().equals("ignore")) {
      problems.add(
          ProblemCode.DISCARDS_IGNORED,
          pool,
          "pool %s ignores discards".formatted(name),
          host.advisor()
              .propose(
                  Change.SetProperties.of(
                      pool.uuid(), PropertyTable.DISCARD, DiscardPolicy.PASSDOWN)));
    }
    if (host.state().status().get(pool.uuid()) instanceof DmTargetStatus.ThinPool running
        && running.metadataSnapshotHeld()) {
      problems.add(
          ProblemCode.METADATA_SNAPSHOT_HELD,
          pool,
          "a metadata snapshot of pool %s is reserved".formatted(name),
          List.of(
              host.diagnosticCommand("pgrep -a thin_"),
              manual(
                  "If no process is reading the metadata snapshot, send"
                      + " release_metadata_snap to the pool; see dmsetup(8).")));
    }
  }

  /// LVM keeps no transaction id for a pool whose thin devices are created by another program.
  private void checkTransactionId(Pool pool) {
    var row = host.row(pool.uuid());
    if (!(host.state().status().get(pool.uuid()) instanceof DmTargetStatus.ThinPool running)
        || row.hasTransaction(running.transactionId())
        || host.state().isUsedExternally(row)) {
      return;
    }
    var reported = row.segments().getFirst().transactionId();
    var name = name(pool);
    problems.add(
        ProblemCode.TRANSACTION_ID_MISMATCH,
        pool,
        "pool %s is at transaction %d, but LVM's metadata is at %d"
            .formatted(name, running.transactionId(), reported.orElse(0)),
        List.of(
            host.diagnosticCommand("dmsetup status --target thin-pool"),
            host.diagnosticCommand("lvs -o+transaction_id " + shellQuote(name))));
  }

  private void checkSpare(Pool pool) {
    var metadata = pool.metadata();
    long spare = host.group(pool).spareBytes();
    if (metadata == null || spare >= metadata.sizeBytes()) {
      return;
    }
    var name = name(pool);
    var group = group(pool).name();
    problems.add(
        ProblemCode.NO_METADATA_SPARE,
        pool,
        spare == 0
            ? ("volume group %s has no metadata spare for pool %s; LVM needs this spare"
                    + " volume to repair the pool")
                .formatted(group, name)
            : ("the metadata spare of volume group %s (a volume reserved for pool"
                    + " repairs) is %s, but pool %s needs %s")
                .formatted(group, bytes(spare), name, bytes(metadata.sizeBytes())),
        List.of(
            manual(
                ("Keep %s free in the volume group. LVM creates a spare metadata volume"
                        + " when a pool is next created or repaired.")
                    .formatted(requiredBytes(metadata.sizeBytes() - spare)))));
  }

  private String name(Pool pool) {
    return host.inventory().nameOf(pool);
  }

  private Pool group(Pool pool) {
    return host.inventory().rootPool(pool);
  }
}
