package io.lumeo.lvm;

import java.util.ArrayList;
import java.util.List;

/// Builds LVM command lines: always through `lvm`, with settings that make the output independent
/// of `lvm.conf`.
public final class LvmCommandBuilder {

  /// Plain bytes, seconds since the epoch, no prefixes. Tried on 2.03.16 and 2.03.40.
  public static final String CONFIG =
      "log/prefix=\"\" log/command_names=0 global/suffix=0 global/units=\"b\""
          + " report/time_format=\"%s\" report/buffered=1";

  private LvmCommandBuilder() {}

  /// Builds the argument vector of an LVM command such as `lvcreate`.
  public static List<String> of(String command, String... arguments) {
    return of(command, List.of(arguments));
  }

  /// Builds the argument vector of an LVM command such as `lvcreate`.
  public static List<String> of(String command, List<String> arguments) {
    var all = new ArrayList<>(List.of("lvm", command, "--config", CONFIG));
    all.addAll(arguments);
    return List.copyOf(all);
  }
}
