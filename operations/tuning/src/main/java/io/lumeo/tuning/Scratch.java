package io.lumeo.tuning;

/// A temporary volume or pool for a benchmark.
///
/// @param group the name of its group
/// @param name its own
record Scratch(String group, String name) {
  String fullName() {
    return group + "/" + name;
  }

  String device() {
    return "/dev/" + fullName();
  }

  /// The kernel's name for the pool that this is: dashes in names are doubled there.
  String poolDevice() {
    return group.replace("-", "--") + "-" + name.replace("-", "--") + "-tpool";
  }
}
