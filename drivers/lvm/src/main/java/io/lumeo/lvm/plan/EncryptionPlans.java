package io.lumeo.lvm.plan;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.inventory.CryptMapping;
import io.lumeo.lvm.inventory.HostState.Content;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Busy;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change.Lock;
import io.lumeo.storage.plan.Change.Unlock;
import io.lumeo.storage.plan.ExecutablePlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Plans that encrypt volumes with LUKS2, unlock and lock them.
///
/// A key is a file on the host, read there by `cryptsetup`. Lumeo knows only its path and stores
/// that in a volume tag, since growth and inspections need the key. Snapshots and clones share the
/// header, and so the tag.
public record EncryptionPlans(PlanContext context, LvmPlanBuilder builder) {
  public static final String TOOL = "cryptsetup";

  /// The LUKS2 header, which reduces the usable size.
  private static final long HEADER_BYTES = 16L << 20;

  static void check(PlanContext context, long sizeBytes, String keyFile) throws StorageSystemException {
    Guards.hasTool(context.inputs(), TOOL, TOOL);
    Names.checkKeyFile(keyFile);
    if (sizeBytes <= HEADER_BYTES) {
      throw new Refused(
          "an encrypted volume must be larger than its %s header"
              .formatted(HumanFormat.bytes(HEADER_BYTES)));
    }
  }

  /// Adds steps that encrypt and unlock a volume that this plan has just created. Existing volumes
  /// are never encrypted: that would destroy their data.
  void encrypt(String name, Condition.Kind kind, String keyFile) {
    var full = context.in(name);
    var format = new ArrayList<>(List.of(TOOL, "luksFormat", "--type", "luks2", "--batch-mode"));
    format.addAll(List.of("--key-file", keyFile, context.device(name)));
    var encryption =
        Step.of(
                "encrypt %s".formatted(full),
                format,
                new Condition.Encrypted(context.groupUuid(), name))
            .requiring(context.made(name, kind), new Condition.Blank(context.groupUuid(), name))
            .leavingNothing();
    boolean isThin = kind == Condition.Kind.THIN;
    builder
        .step(encryption)
        .step(unlocking(name, isThin, keyFile))
        .expect("%s", readAs(name))
        .note("the data on %s cannot be recovered without the key; keep a backup of the key"
            + " elsewhere", full);
  }

  private String readAs(String name) {
    return "the decrypted content of %s is available at %s"
        .formatted(
            context.in(name), CryptMapping.path(CryptMapping.nameFor(context.groupName(), name)));
  }

  /// Allows discards for thin volumes only. Their pool sees block usage anyway and needs discards;
  /// elsewhere they would only reveal the empty blocks to a thief.
  private Step unlocking(String name, boolean isThin, String keyFile) {
    var device = CryptMapping.nameFor(context.groupName(), name);
    return Step.of(
            "unlock %s".formatted(context.in(name)),
            opening(context.device(name), keyFile, device, isThin ? "--allow-discards" : ""),
            new Condition.Open(context.groupUuid(), name, true))
        .undoneBy(closing(device));
  }

  /// The command that unlocks a device as `/dev/mapper/NAME`.
  ///
  /// @param option an additional option, or empty
  public static List<String> opening(String device, String keyFile, String name, String option) {
    var arguments = new ArrayList<>(List.of(TOOL, "open", "--type", "luks"));
    if (!option.isEmpty()) {
      arguments.add(option);
    }
    arguments.addAll(List.of("--key-file", keyFile, device, name));
    return arguments;
  }

  public static List<String> closing(String name) {
    return List.of(TOOL, "close", name);
  }

  ExecutablePlan<Step> unlock(Unlock change) throws StorageSystemException {
    var volume = context.volume(change.volume());
    var content = encrypted(volume);
    var known = VolumeTags.keyFileIn(volume.tags());
    var keyFile = keyFile(volume, change.keyFile(), known);
    var unlocked = content.unlocked();
    builder.touching(volume);
    if (unlocked != null && known.equals(Optional.of(keyFile))) {
      return builder.alreadySo(
          "%s is already unlocked as %s".formatted(volume.fullName(), unlocked.path()));
    }
    if (unlocked == null) {
      builder
          .step(unlocking(volume.name(), volume.isThin(), keyFile))
          .expect("%s", readAs(volume.name()));
    } else {
      var test = new ArrayList<>(List.of(TOOL, "open", "--type", "luks", "--test-passphrase"));
      test.addAll(List.of("--key-file", keyFile, context.device(volume.name())));
      builder.step(
          Step.harmless("verify the key of %s".formatted(volume.fullName()), test));
    }
    return known.equals(Optional.of(keyFile)) ? builder.build() : remember(volume, keyFile, known);
  }

  private ExecutablePlan<Step> remember(VolumeRow volume, String keyFile, Optional<String> known) {
    var add = new TreeSet<>(List.of(VolumeTags.keyFile(keyFile)));
    var remove = new TreeSet<>(known.map(VolumeTags::keyFile).stream().toList());
    return builder
        .backUp()
        .step(VolumePlans.tagging(volume, volume.name(), add, remove))
        .expect("the key file path is stored in a tag of %s", volume.fullName())
        .build();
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
                "the key file of %s is unknown; specify it once with --key-file FILE"
                    .formatted(volume.fullName())));
  }

  /// The key file of a snapshot: from its own tag, else its origin's. A copy's origin is on another
  /// host, so the tag of any copy of the same volume is used.
  ///
  /// @throws StorageSystemException.Unsupported if no key file is recorded
  public static String keyFileOf(PlanContext context, VolumeRow snapshot)
      throws StorageSystemException.Unsupported {
    var origin = snapshot.originUuid();
    return VolumeTags.keyFileIn(snapshot.tags())
        .or(() ->
            context.group().volumes().stream()
                .filter(volume -> volume.uuid().equals(origin) || isCopyOf(origin, volume))
                .flatMap(volume -> VolumeTags.keyFileIn(volume.tags()).stream())
                .findFirst())
        .orElseThrow(() ->
            new StorageSystemException.Unsupported(
                "cannot inspect %s: it is encrypted and its key file is unknown"
                    .formatted(snapshot.fullName()),
                RemedyAction.UNLOCK_VOLUME
                    .of(
                        snapshot.origin().isEmpty()
                            ? snapshot.fullName()
                            : context.in(snapshot.origin()),
                        "FILE")
                    .withInstruction("run: {command}")));
  }

  private static boolean isCopyOf(String origin, VolumeRow volume) {
    return VolumeTags.copySourceIn(volume.tags()).isPresent()
        && VolumeTags.originIn(volume.tags()).filter(origin::equals).isPresent();
  }

  ExecutablePlan<Step> lock(Lock change) throws StorageSystemException {
    var volume = context.volume(change.volume());
    var content = encrypted(volume);
    var unlocked = content.unlocked();
    builder.touching(volume);
    if (unlocked == null) {
      return builder.alreadySo("%s is already locked".formatted(volume.fullName()));
    }
    if (content.mounted()) {
      throw new Busy(
          "%s is mounted at %s; unmount it first"
              .formatted(volume.fullName(), HumanFormat.sanitize(content.mountPoints().getFirst())));
    }
    var step =
        Step.of(
            "lock %s".formatted(volume.fullName()),
            closing(unlocked.name()),
            new Condition.Open(context.groupUuid(), volume.name(), false));
    var keyFile = VolumeTags.keyFileIn(volume.tags());
    return builder
        .step(
            keyFile.isEmpty()
                ? step
                : step.undoneBy(
                    opening(
                        context.device(volume.name()),
                        keyFile.get(),
                        unlocked.name(),
                        unlocked.discards() ? "--allow-discards" : "")))
        .expect("%s is unreadable without its key", volume.fullName())
        .build();
  }

  private Content encrypted(VolumeRow volume) throws StorageSystemException {
    Guards.visible(volume);
    Guards.isNotAPool(volume);
    Guards.hasTool(context.inputs(), TOOL, TOOL);
    if (!volume.active()) {
      throw new Refused("%s is inactive; activate it first".formatted(volume.fullName()));
    }
    var content = context.content(volume);
    if (!content.isEncrypted()) {
      throw new Refused("%s is not encrypted".formatted(volume.fullName()));
    }
    return content;
  }

  /// The step that resizes the dm-crypt mapping to fill its volume.
  ///
  /// @throws Refused if that needs a key and none is known
  static Step growth(VolumeRow volume, CryptMapping unlocked) throws Refused {
    var arguments = new ArrayList<>(List.of(TOOL, "resize"));
    var keyFile = VolumeTags.keyFileIn(volume.tags());
    if (keyFile.isPresent()) {
      arguments.addAll(List.of("--key-file", keyFile.get()));
    } else if (unlocked.asksForKey()) {
      throw new Refused(
          "%s is encrypted and cannot be extended without its key".formatted(volume.fullName()),
          RemedyAction.UNLOCK_VOLUME
              .of(volume.fullName(), "FILE")
              .withInstruction("specify the key file: {command}"));
    }
    arguments.add(unlocked.name());
    return Step.on(
        volume,
        "resize %s to fill %s".formatted(unlocked.path(), volume.fullName()),
        arguments,
        new Condition.ShowsAll(volume.uuid(), volume.fullName()));
  }
}
