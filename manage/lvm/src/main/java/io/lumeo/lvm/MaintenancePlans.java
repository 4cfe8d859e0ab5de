package io.lumeo.lvm;

import io.lumeo.storage.Change;
import io.lumeo.storage.Draft;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;

/// Plans for routine maintenance. Each step may be repeated, and none touches data.
final class MaintenancePlans {
  private MaintenancePlans() {}

  static Draft<Step> plan(Site site, Drafting draft, Change.Maintain change) throws StorageFailure {
    return switch (change.task()) {
      case BACKUP -> backUp(site, draft);
      case METADATA -> updateMetadata(site, draft);
      case RESIZE -> resize(site, draft);
      case MONITOR -> monitor(site, draft, site.volume(change.target()));
      case AUTOACTIVATE -> autoactivate(draft, site.volume(change.target()));
    };
  }

  private static Draft<Step> backUp(Site site, Drafting draft) {
    var group = site.groupName();
    return draft
        .step(step("renew LVM's backup of " + group, "vgcfgbackup", group))
        .expect("LVM's backup of %s is at sequence %d", group, site.group().group().sequence())
        .finished();
  }

  private static Draft<Step> updateMetadata(Site site, Drafting draft) throws Refused {
    var group = site.groupName();
    for (var warning : LvmWarning.in(site.host().report().messages())) {
      if (warning.kind() == LvmWarning.Kind.OUTDATED) {
        throw new Refused(
            "%s was taken out of its group while it was away, and writing metadata anew may wipe its label; copy off what is needed of it, and detach it"
                .formatted(warning.subject()));
      }
    }
    return draft
        .backUp()
        .step(
            step(
                "write the metadata of %s anew".formatted(group),
                "vgck",
                "--updatemetadata",
                group))
        .expect("all devices of %s have its newest metadata", group)
        .finished();
  }

  /// Only what has grown: `pvresize` would as well accept that a device has shrunk by mistake.
  private static Draft<Step> resize(Site site, Drafting draft) {
    var grown =
        site.group().devices().stream()
            .filter(device -> device.unusedBytes() >= site.extentBytes())
            .toList();
    if (grown.isEmpty()) {
      return draft.alreadySo("%s uses all of its devices already".formatted(site.groupName()));
    }
    draft.backUp();
    for (var device : grown) {
      // Its exit status tells of every group of the host, so the size says whether it has worked.
      var larger = new Condition.DeviceLarger(site.groupUuid(), device.path(), device.sizeBytes());
      draft
          .step(
              Step.of(
                  "use all of " + device.path(), LvmCommand.of("pvresize", device.path()), larger))
          .expect(
              "%s: up to %s more on %s",
              site.groupName(), Words.bytes(device.unusedBytes()), device.path());
    }
    return draft.finished();
  }

  private static Draft<Step> monitor(Site site, Drafting draft, VolumeRow volume) throws Refused {
    var name = volume.fullName();
    if (!volume.active() || !(volume.isThinPool() || volume.isClassicSnapshot())) {
      throw new Refused(
          "%s is no active thin pool or classic snapshot, so there is nothing to watch"
              .formatted(name));
    }
    Guards.snapshotIsValid(volume);
    if (!site.host().settings().monitoring()) {
      throw new Refused(
          "LVM is told to watch nothing on this host; set activation/monitoring to 1 in lvm.conf first");
    }
    var watched = new Condition.Monitored(volume.uuid(), name);
    draft.touching(volume);
    if (watched.holds(site.host())) {
      return draft.alreadySo(watched.words() + " already");
    }
    return draft
        .step(
            Step.of(
                "let dmeventd watch " + name,
                LvmCommand.of("lvchange", "--monitor", "y", name),
                watched))
        .expect("dmeventd watches %s", name)
        .finished();
  }

  private static Draft<Step> autoactivate(Drafting draft, VolumeRow volume) throws Refused {
    var name = volume.fullName();
    Guards.visible(volume);
    Guards.settled(volume);
    draft.touching(volume);
    if (!volume.skipsActivation()) {
      return draft.alreadySo("%s is not skipped".formatted(name));
    }
    if (!volume.origin().isEmpty() || OwnTags.originIn(volume.tags()).isPresent()) {
      draft.note(
          "it began as a copy: unless its file system has a UUID of its own, it may be mounted in its origin's place at boot");
    }
    return draft
        .backUp()
        .step(
            step("stop skipping " + name, "lvchange", "-kn", name)
                .requiring(new Condition.Named(volume.uuid(), volume.name())))
        .expect("%s is activated with its group from now on", name)
        .finished();
  }

  private static Step step(String title, String command, String... arguments) {
    return Step.of(title, LvmCommand.of(command, arguments), new Condition.Repeated());
  }
}
