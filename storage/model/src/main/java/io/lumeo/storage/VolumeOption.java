package io.lumeo.storage;

import io.lumeo.common.text.Words;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.Map;

/// An option that the new volumes of a pool take, as its driver declares it. Commands, REST and the
/// console pass values on without knowing what they mean.
///
/// @param name as it is typed: `prefer-local`
/// @param description what it does, short enough to be the label of a field
/// @param choices the values it may have; empty for any text
/// @param defaultValue what holds when it is not given; empty for nothing
public record VolumeOption(
    String name, String description, List<String> choices, String defaultValue) {
  /// The name of the option that says how often a volume is stored, among numbers. The sizes of a
  /// pool that declares it count every replica.
  public static final String REPLICAS = "replicas";

  /// An option that is `true` or, by default, `false`.
  public static VolumeOption flag(String name, String description) {
    return new VolumeOption(name, description, List.of("false", "true"), "false");
  }

  /// Its value among those that were given, or its default.
  public String in(Map<String, String> given) {
    return given.getOrDefault(name, defaultValue);
  }

  /// Checks values against the options that there are.
  ///
  /// @throws StorageFailure.InvalidArgument for an unknown option or a value that is no choice
  public static void check(List<VolumeOption> known, Map<String, String> given)
      throws StorageFailure.InvalidArgument {
    for (var entry : given.entrySet()) {
      var option =
          known.stream()
              .filter(each -> each.name.equals(entry.getKey()))
              .findFirst()
              .orElseThrow(() -> unknown(entry.getKey(), known));
      if (!option.choices.isEmpty() && !option.choices.contains(entry.getValue())) {
        throw new StorageFailure.InvalidArgument(
            "the option %s cannot be '%s'; give one of: %s"
                .formatted(
                    option.name,
                    Words.printable(entry.getValue()),
                    String.join(", ", option.choices)));
      }
    }
  }

  /// Refuses a change that gives a new volume any option, for drivers that have none.
  public static void checkNone(Change change) throws StorageFailure.InvalidArgument {
    if (change instanceof Change.CreateVolume volume) {
      check(List.of(), volume.options());
    } else if (change instanceof Change.CreateClone clone) {
      check(List.of(), clone.options());
    }
  }

  private static StorageFailure.InvalidArgument unknown(String name, List<VolumeOption> known) {
    var shown = Words.printable(name);
    var names = String.join(", ", known.stream().map(VolumeOption::name).toList());
    return new StorageFailure.InvalidArgument(
        known.isEmpty()
            ? "there is no option '%s' here; leave it out".formatted(shown)
            : "there is no option '%s' here; give one of: %s".formatted(shown, names));
  }
}
