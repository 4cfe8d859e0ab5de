package io.lumeo.lvm;

import io.lumeo.lvm.HostState.Content;
import io.lumeo.storage.Change.Lock;
import io.lumeo.storage.Change.Unlock;
import io.lumeo.storage.Draft;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Busy;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Plans that encrypt volumes with LUKS2, unlock and lock them.
///
/// A key is a file on the host, which `cryptsetup` reads there. Its path is all that Lumeo knows,
/// and writes into a tag of the volume: growth and inspections need the key again. Snapshots and
/// clones have the same tag, as they have the same header.
final class EncryptionPlans {
  static final String TOOL = "cryptsetup";

  /// What LUKS2 keeps for its header, and so what is less on a volume.
  private static final long HEADER_BYTES = 16L << 20;

  private EncryptionPlans() {}

  static void check(Site site, long sizeBytes, String keyFile) throws StorageFailure {
    Guards.hasTool(site.around(), TOOL, TOOL);
    Names.checkKeyFile(keyFile);
    if (sizeBytes <= HEADER_BYTES) {
      throw new Refused(
          "an encrypted volume is larger than %s, which its header takes"
              .formatted(Words.bytes(HEADER_BYTES)));
    }
  }

  /// Adds the steps that encrypt a volume right after the same plan has made it, and unlock it.
  /// Nothing else is ever encrypted, as that would be the end of what it holds.
  static void encrypt(Site site, Drafting draft, String name, Condition.Kind kind, String keyFile) {
    var full = site.in(name);
    var encryption =
        Step.of(
                "encrypt %s".formatted(full),
                List.of(
                    TOOL,
                    "luksFormat",
                    "--type",
                    "luks2",
                    "--batch-mode",
                    "--key-file",
                    keyFile,
                    site.device(name)),
                new Condition.Encrypted(site.groupUuid(), name))
            .requiring(
                new Condition.Made(site.groupUuid(), name, site.id().text(), kind),
                new Condition.Blank(site.groupUuid(), name))
            .leavingNothing();
    boolean isThin = kind == Condition.Kind.THIN;
    draft
        .step(encryption)
        .step(unlocking(site, name, isThin, keyFile))
        .expect("%s", readAs(site, name))
        .note("who loses the key loses what is on %s; keep a copy of it elsewhere", full);
  }

  private static String readAs(Site site, String name) {
    return "what is on %s is read and written as %s"
        .formatted(site.in(name), Unlocked.path(Unlocked.nameFor(site.groupName(), name)));
  }

  /// A thin volume shows its pool which blocks it uses in any case, and discards are how it gives
  /// them back; of any other they would tell a thief of the disk what is empty, for nothing.
  private static Step unlocking(Site site, String name, boolean isThin, String keyFile) {
    var device = Unlocked.nameFor(site.groupName(), name);
    return Step.of(
            "unlock %s".formatted(site.in(name)),
            opening(site.device(name), keyFile, device, isThin ? "--allow-discards" : ""),
            new Condition.Open(site.groupUuid(), name, true))
        .undoneBy(closing(device));
  }

  /// The command that shows what is on an encrypted device as `/dev/mapper/NAME`.
  ///
  /// @param option one more, or nothing
  static List<String> opening(String device, String keyFile, String name, String option) {
    var arguments = new ArrayList<>(List.of(TOOL, "open", "--type", "luks"));
    if (!option.isEmpty()) {
      arguments.add(option);
    }
    arguments.addAll(List.of("--key-file", keyFile, device, name));
    return arguments;
  }

  static List<String> closing(String name) {
    return List.of(TOOL, "close", name);
  }

  static Draft<Step> unlock(Site site, Drafting draft, Unlock change) throws StorageFailure {
    var volume = site.volume(change.volume());
    var content = encrypted(site, volume);
    var known = OwnTags.keyFileIn(volume.tags());
    var keyFile = keyFile(volume, change.keyFile(), known);
    var unlocked = content.unlocked();
    draft.touching(volume);
    if (unlocked != null && known.equals(Optional.of(keyFile))) {
      return draft.alreadySo(
          "%s is unlocked already, as %s".formatted(volume.fullName(), unlocked.path()));
    }
    if (unlocked == null) {
      draft
          .step(unlocking(site, volume.name(), volume.isThin(), keyFile))
          .expect("%s", readAs(site, volume.name()));
    } else {
      draft.step(
          Step.harmless(
              "see whether the key opens %s".formatted(volume.fullName()),
              List.of(
                  TOOL,
                  "open",
                  "--type",
                  "luks",
                  "--test-passphrase",
                  "--key-file",
                  keyFile,
                  site.device(volume.name()))));
    }
    return known.equals(Optional.of(keyFile))
        ? draft.finished()
        : remember(draft, volume, keyFile, known);
  }

  private static Draft<Step> remember(
      Drafting draft, VolumeRow volume, String keyFile, Optional<String> known) {
    var add = new TreeSet<>(List.of(OwnTags.keyFile(keyFile)));
    var remove = new TreeSet<>(known.map(OwnTags::keyFile).stream().toList());
    return draft
        .backUp()
        .step(VolumePlans.tagging(volume, volume.name(), add, remove))
        .expect("a tag of %s says where its key is", volume.fullName())
        .finished();
  }

  private static String keyFile(VolumeRow volume, @Nullable String named, Optional<String> known)
      throws Refused {
    if (named != null) {
      Names.checkKeyFile(named);
    }
    return Optional.ofNullable(named)
        .or(() -> known)
        .orElseThrow(() ->
            new Refused(
                "nobody has said where the key of %s is; say it this once: --key-file FILE"
                    .formatted(volume.fullName())));
  }

  /// Where the key of a snapshot is: where it was said to be when that was made, or since then of
  /// its origin. Of a copy the origin is on another host, and what was said of any copy of the same
  /// volume holds for all.
  static String keyFileOf(Site site, VolumeRow snapshot) throws StorageFailure.Unsupported {
    var origin = OwnTags.originIn(snapshot.tags()).orElse(snapshot.originUuid());
    return OwnTags.keyFileIn(snapshot.tags())
        .or(() ->
            site.group().volumes().stream()
                .filter(volume -> volume.uuid().equals(origin) || isCopyOf(origin, volume))
                .flatMap(volume -> OwnTags.keyFileIn(volume.tags()).stream())
                .findFirst())
        .orElseThrow(() ->
            new StorageFailure.Unsupported(
                "%1$s is encrypted, and nothing can be said of what is in it before somebody says where its key is: lumeo lvm volume unlock %2$s --key-file FILE"
                    .formatted(
                        snapshot.fullName(),
                        snapshot.origin().isEmpty()
                            ? snapshot.fullName()
                            : site.in(snapshot.origin()))));
  }

  private static boolean isCopyOf(String origin, VolumeRow volume) {
    return OwnTags.copiedIn(volume.tags()).isPresent()
        && OwnTags.originIn(volume.tags()).filter(origin::equals).isPresent();
  }

  static Draft<Step> lock(Site site, Drafting draft, Lock change) throws StorageFailure {
    var volume = site.volume(change.volume());
    var content = encrypted(site, volume);
    var unlocked = content.unlocked();
    draft.touching(volume);
    if (unlocked == null) {
      return draft.alreadySo("%s is locked already".formatted(volume.fullName()));
    }
    if (content.mounted()) {
      throw new Busy(
          "%s is mounted at %s; unmount it first"
              .formatted(volume.fullName(), Words.printable(content.mountPoints().getFirst())));
    }
    var step =
        Step.of(
            "lock %s".formatted(volume.fullName()),
            closing(unlocked.name()),
            new Condition.Open(site.groupUuid(), volume.name(), false));
    var keyFile = OwnTags.keyFileIn(volume.tags());
    return draft
        .step(
            keyFile.isEmpty()
                ? step
                : step.undoneBy(
                    opening(
                        site.device(volume.name()),
                        keyFile.get(),
                        unlocked.name(),
                        unlocked.discards() ? "--allow-discards" : "")))
        .expect("nobody reads what is on %s without its key", volume.fullName())
        .finished();
  }

  private static Content encrypted(Site site, VolumeRow volume) throws StorageFailure {
    Guards.visible(volume);
    Guards.isNotAPool(volume);
    Guards.hasTool(site.around(), TOOL, TOOL);
    if (!volume.active()) {
      throw new Refused("%s is inactive; activate it first".formatted(volume.fullName()));
    }
    var content =
        site.host()
            .content(volume.uuid())
            .orElseThrow(() ->
                new NotFound("what lies on %s could not be seen".formatted(volume.fullName())));
    if (!content.isEncrypted()) {
      throw new Refused("%s is not encrypted".formatted(volume.fullName()));
    }
    return content;
  }

  /// The step that lets an unlocked device reach the end of its volume again.
  ///
  /// @throws Refused if that takes a key that nobody knows of
  static Step growth(VolumeRow volume, Unlocked unlocked) throws Refused {
    var arguments = new ArrayList<>(List.of(TOOL, "resize"));
    var keyFile = OwnTags.keyFileIn(volume.tags());
    if (keyFile.isPresent()) {
      arguments.addAll(List.of("--key-file", keyFile.get()));
    } else if (unlocked.asksForKey()) {
      throw new Refused(
          "%s is encrypted and grows only for who has its key; say where that is: lumeo lvm volume unlock %s --key-file FILE"
              .formatted(volume.fullName(), volume.fullName()));
    }
    arguments.add(unlocked.name());
    return Step.of(
            "let %s show all of %s".formatted(unlocked.path(), volume.fullName()),
            arguments,
            new Condition.ShowsAll(volume.uuid(), volume.fullName()))
        .requiring(new Condition.Named(volume.uuid(), volume.name()));
  }
}
