package io.lumeo.service.files;

import io.lumeo.configuration.settings.SenderSettings;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.service.backup.BackupImageReader;
import io.lumeo.service.backup.SnapshotImageReader;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.Timeline;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/// A snapshot, copy or backup to search.
sealed interface VersionSource {
  FileHistory.VersionPlace place();

  /// The UUID of the original snapshot. Sources with the same one have the same content.
  String content();

  /// When the original snapshot was taken.
  Moment moment();

  /// A date of whole seconds, and the original's place among the snapshots of that second.
  record Moment(Instant date, Optional<Long> sequence) {
    static Moment of(Volume snapshot) {
      // A receiver moves the dates of one second apart, and keeps the true one as that of its run.
      var run = SnapshotTags.run(snapshot.tags());
      var receiversPolicy = ReplicaTags.senderIn(snapshot.tags()).map(SenderSettings::policyId);
      var date = Objects.requireNonNull(snapshot.createdAt());
      if (run != null && receiversPolicy.equals(Optional.of(run.policy()))) {
        date = run.scheduledAt();
      }
      return new Moment(date, Timeline.originalSequenceOf(snapshot));
    }

    boolean isAfter(Moment other) {
      long seconds = date.getEpochSecond() - other.date.getEpochSecond();
      if (seconds == 0 && sequence.isPresent() && other.sequence.isPresent()) {
        return sequence.get() > other.sequence.get();
      }
      return seconds > 0;
    }
  }

  /// A snapshot or a copy.
  record Snapshot(
      FileHistory.VersionPlace place, String content, Moment moment, SnapshotImageReader reader)
      implements VersionSource {}

  /// A backup.
  record Backup(FileHistory.VersionPlace place, VolumeBackup backup, BackupImageReader reader)
      implements VersionSource {
    @Override
    public String content() {
      return backup.snapshotUuid();
    }

    @Override
    public Moment moment() {
      return new Moment(backup.takenAt(), Optional.ofNullable(backup.sequence()));
    }
  }
}
