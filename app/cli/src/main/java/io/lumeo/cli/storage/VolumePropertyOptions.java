package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyValues;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/// The option `-O`, which sets properties of a volume.
final class VolumePropertyOptions {
  @Option(
      names = {"-O", "--option"},
      paramLabel = "PROPERTY[=VALUE]",
      split = ",",
      completionCandidates = PropertyArguments.VolumeAssignments.class,
      description = "Set a property, such as quota=10G or thick; repeatable.")
  private List<String> options = new ArrayList<>();

  /// Reads the options, with further assignments.
  PropertyValues values(List<String> assignments) throws StorageException {
    var all = new ArrayList<>(assignments);
    options.forEach(option -> all.add(option.contains("=") ? option : option + "=true"));
    return PropertyArguments.parse(Property.Scope.VOLUME, all, PropertyValues.NONE);
  }
}
