package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.Cryptsetup;
import io.lumeo.lvm.inventory.CryptMapping;
import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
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
public record EncryptionPlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  public static final String TOOL = Cryptsetup.PROGRAM;

  /// The LUKS2 header, which reduces the usable size.
  private static final long HEADER_BYTES = 16L << 20;

  static void check(LvmPlanContext context, long sizeBytes, String keyFile)
      throws StorageException {
    LvmChangeValidator.requireTool(context.inputs(), TOOL, TOOL);
    LvmNameValidator.checkKeyFile(keyFile);
    if (sizeBytes <= HEADER_BYTES) {
      throw new Refused(
          Message.of(
              "an encrypted volume must be larger than its %s header",
              HumanFormat.bytes(HEADER_BYTES)));
    }
  }

  /// Adds steps that encrypt and unlock a volume that this plan has just created. Existing volumes
  /// are never encrypted: that would destroy their data.
  void encrypt(String name, PlanStepCondition.CreatedVolumeKind kind, String keyFile) {
    var full = context.qualify(name);
    var format = Cryptsetup.formatCommand("luks2", keyFile, context.device(name));
    var encryption =
        LvmPlanStep.of(
                Message.of("encrypt %s", full),
                format,
                new PlanStepCondition.Encrypted(context.groupUuid(), name))
            .withPreconditions(
                context.createdCondition(name, kind),
                new PlanStepCondition.Blank(context.groupUuid(), name))
            .asHarmless();
    boolean isThin = kind == PlanStepCondition.CreatedVolumeKind.THIN;
    builder
        .step(encryption)
        .step(unlockStep(name, isThin, keyFile))
        .expect(describeMapping(name))
        .note(
            "the data on %s cannot be recovered without the key; keep a backup of the key"
                + " elsewhere",
            full);
  }

  private Message describeMapping(String name) {
    return Message.of(
        "the decrypted content of %s is available at %s",
        context.qualify(name), CryptMapping.path(CryptMapping.nameFor(context.groupName(), name)));
  }

  /// Allows discards for thin volumes only. Their pool sees block usage anyway and needs discards;
  /// elsewhere they would only reveal the empty blocks to a thief.
  private LvmPlanStep unlockStep(String name, boolean isThin, String keyFile) {
    var device = CryptMapping.nameFor(context.groupName(), name);
    return LvmPlanStep.of(
            Message.of("unlock %s", context.qualify(name)),
            openCommand(context.device(name), keyFile, device, isThin ? "--allow-discards" : ""),
            new PlanStepCondition.Unlocked(context.groupUuid(), name, true))
        .withUndo(closeCommand(device));
  }

  /// The command that unlocks a device as `/dev/mapper/NAME`.
  ///
  /// @param option an additional option, or empty
  public static List<String> openCommand(
      String device, String keyFile, String name, String option) {
    var arguments = new ArrayList<>(List.of(TOOL, "open", "--type", "luks"));
    if (!option.isEmpty()) {
      arguments.add(option);
    }
    arguments.addAll(List.of("--key-file", keyFile, device, name));
    return arguments;
  }

  public static List<String> closeCommand(String name) {
    return List.of(TOOL, "close", name);
  }

  ExecutablePlan<LvmPlanStep> unlock(Unlock change) throws StorageException {
    var volume = context.volume(change.volume());
    var content = requireEncrypted(volume);
    var known = VolumeTags.keyFileIn(volume.tags());
    var keyFile = keyFile(volume, change.keyFile(), known);
    var unlocked = content.unlocked();
    builder.affects(volume);
    if (unlocked != null && known.equals(Optional.of(keyFile))) {
      return builder.noChange(
          Message.of("%s is already unlocked as %s", volume.fullName(), unlocked.path()));
    }
    if (unlocked == null) {
      builder
          .step(unlockStep(volume.name(), volume.isThin(), keyFile))
          .expect(describeMapping(volume.name()));
    } else {
      var test = Cryptsetup.testCommand(keyFile, context.device(volume.name()));
      builder.step(
          LvmPlanStep.harmless(Message.of("verify the key of %s", volume.fullName()), test));
    }
    return known.equals(Optional.of(keyFile))
        ? builder.build()
        : recordKeyFile(volume, keyFile, known);
  }

  private ExecutablePlan<LvmPlanStep> recordKeyFile(
      LogicalVolumeRow volume, String keyFile, Optional<String> known) {
    var add = new TreeSet<>(List.of(VolumeTags.keyFile(keyFile)));
    var remove = new TreeSet<>(known.map(VolumeTags::keyFile).stream().toList());
    return builder
        .backUp()
        .step(LvmVolumePlanner.tagStep(volume, volume.name(), add, remove))
        .expect("the key file path is stored in a tag of %s", volume.fullName())
        .build();
  }

  private static String keyFile(
      LogicalVolumeRow volume, @Nullable String named, Optional<String> known) throws Refused {
    if (named != null) {
      LvmNameValidator.checkKeyFile(named);
    }
    return Optional.ofNullable(named)
        .or(() -> known)
        .orElseThrow(() ->
            new Refused(
                Message.of(
                    "the key file of %s is unknown; specify it once with --key-file FILE",
                    volume.fullName())));
  }

  /// The key file of a snapshot: from its own tag, else its origin's. A copy's origin is on another
  /// host, so the tag of any copy of the same volume is used.
  ///
  /// @throws StorageException.Unsupported if no key file is recorded
  public static String keyFileOf(LvmPlanContext context, LogicalVolumeRow snapshot)
      throws StorageException.Unsupported {
    var origin = snapshot.originUuid();
    return VolumeTags.keyFileIn(snapshot.tags())
        .or(() ->
            context.group().volumes().stream()
                .filter(volume -> volume.uuid().equals(origin) || isCopyOf(origin, volume))
                .flatMap(volume -> VolumeTags.keyFileIn(volume.tags()).stream())
                .findFirst())
        .orElseThrow(() ->
            new StorageException.Unsupported(
                Message.of(
                    "cannot inspect %s: it is encrypted and its key file is unknown",
                    snapshot.fullName()),
                RemedyAction.UNLOCK_VOLUME
                    .of(
                        snapshot.origin().isEmpty()
                            ? snapshot.fullName()
                            : context.qualify(snapshot.origin()),
                        "FILE")
                    .withInstruction("run: {command}")));
  }

  private static boolean isCopyOf(String origin, LogicalVolumeRow volume) {
    return VolumeTags.copySourceIn(volume.tags()).isPresent()
        && VolumeTags.originIn(volume.tags()).filter(origin::equals).isPresent();
  }

  ExecutablePlan<LvmPlanStep> lock(Lock change) throws StorageException {
    var volume = context.volume(change.volume());
    var content = requireEncrypted(volume);
    var unlocked = content.unlocked();
    builder.affects(volume);
    if (unlocked == null) {
      return builder.noChange(Message.of("%s is already locked", volume.fullName()));
    }
    if (content.mounted()) {
      throw new Busy(
          Message.of(
              "%s is mounted at %s; unmount it first",
              volume.fullName(), HumanFormat.sanitize(content.mountPoints().getFirst())));
    }
    var step =
        LvmPlanStep.of(
            Message.of("lock %s", volume.fullName()),
            closeCommand(unlocked.name()),
            new PlanStepCondition.Unlocked(context.groupUuid(), volume.name(), false));
    var keyFile = VolumeTags.keyFileIn(volume.tags());
    return builder
        .step(
            keyFile.isEmpty()
                ? step
                : step.withUndo(
                    openCommand(
                        context.device(volume.name()),
                        keyFile.get(),
                        unlocked.name(),
                        unlocked.discards() ? "--allow-discards" : "")))
        .expect("%s is unreadable without its key", volume.fullName())
        .build();
  }

  private VolumeContent requireEncrypted(LogicalVolumeRow volume) throws StorageException {
    LvmChangeValidator.requireVisible(volume);
    LvmChangeValidator.requireNotPool(volume);
    LvmChangeValidator.requireTool(context.inputs(), TOOL, TOOL);
    if (!volume.active()) {
      throw new Refused(Message.of("%s is inactive; activate it first", volume.fullName()));
    }
    var content = context.content(volume);
    if (!content.isEncrypted()) {
      throw new Refused(Message.of("%s is not encrypted", volume.fullName()));
    }
    return content;
  }

  /// The step that resizes the dm-crypt mapping to fill its volume.
  ///
  /// @throws Refused if that needs a key and none is known
  static LvmPlanStep resizeStep(LogicalVolumeRow volume, CryptMapping unlocked) throws Refused {
    var arguments = new ArrayList<>(List.of(TOOL, "resize"));
    var keyFile = VolumeTags.keyFileIn(volume.tags());
    if (keyFile.isPresent()) {
      arguments.addAll(List.of("--key-file", keyFile.get()));
    } else if (unlocked.requiresKey()) {
      throw new Refused(
          Message.of("%s is encrypted and cannot be extended without its key", volume.fullName()),
          RemedyAction.UNLOCK_VOLUME
              .of(volume.fullName(), "FILE")
              .withInstruction("specify the key file: {command}"));
    }
    arguments.add(unlocked.name());
    return LvmPlanStep.on(
        volume,
        Message.of("resize %s to fill %s", unlocked.path(), volume.fullName()),
        arguments,
        new PlanStepCondition.MappingFillsVolume(volume.uuid(), volume.fullName()));
  }
}
