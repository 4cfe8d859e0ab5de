package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.Map;

/// A driver-specific option for the new volumes of a pool. The CLI, REST API and console pass its
/// values through without interpreting them.
///
/// @param name the option's name: `prefer-local`
/// @param description short enough to label a form field
/// @param choices the allowed values; empty for any text
/// @param defaultValue empty if there is no default
public record VolumeOption(
    String name, String description, List<String> choices, String defaultValue) {
  /// The name of the option for the replica count, whose choices are numbers. The sizes of a pool
  /// that declares it include every replica.
  public static final String REPLICAS = "replicas";

  /// An option that is `true` or, by default, `false`.
  public static VolumeOption flag(String name, String description) {
    return new VolumeOption(name, description, List.of("false", "true"), "false");
  }

  /// The option's value in `given`, or its default.
  public String valueIn(Map<String, String> given) {
    return given.getOrDefault(name, defaultValue);
  }

  /// Validates values against the known options.
  ///
  /// @throws StorageException.InvalidArgument if an option is unknown or a value is not allowed
  public static void check(List<VolumeOption> known, Map<String, String> given)
      throws StorageException.InvalidArgument {
    for (var entry : given.entrySet()) {
      var option =
          known.stream()
              .filter(each -> each.name.equals(entry.getKey()))
              .findFirst()
              .orElseThrow(() -> unknown(entry.getKey(), known));
      if (!option.choices.isEmpty() && !option.choices.contains(entry.getValue())) {
        throw new StorageException.InvalidArgument(
            "the option %s cannot be '%s'; expected one of: %s"
                .formatted(
                    option.name,
                    HumanFormat.sanitize(entry.getValue()),
                    String.join(", ", option.choices)));
      }
    }
  }

  /// Validates a change for a driver without volume options.
  ///
  /// @throws StorageException.InvalidArgument if the change sets any option
  public static void checkNone(Change change) throws StorageException.InvalidArgument {
    if (change instanceof Change.CreateVolume volume) {
      check(List.of(), volume.options());
    } else if (change instanceof Change.CreateClone clone) {
      check(List.of(), clone.options());
    }
  }

  /// The error of a driver without volume options for a [Change.SetVolumeOptions].
  public static StorageException.Unsupported notChangeable() {
    return new StorageException.Unsupported(
        "this pool has no volume options to change; only the volumes of a cluster have their own replica counts");
  }

  private static StorageException.InvalidArgument unknown(String name, List<VolumeOption> known) {
    var shown = HumanFormat.sanitize(name);
    var names = String.join(", ", known.stream().map(VolumeOption::name).toList());
    return new StorageException.InvalidArgument(
        known.isEmpty()
            ? "unknown option '%s'; this pool has no volume options".formatted(shown)
            : "unknown option '%s'; expected one of: %s".formatted(shown, names));
  }
}
