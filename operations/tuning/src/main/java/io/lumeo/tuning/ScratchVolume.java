package io.lumeo.tuning;

/// A temporary volume or pool for a benchmark.
record ScratchVolume(String group, String name) {
  String fullName() {
    return group + "/" + name;
  }

  String device() {
    return "/dev/" + fullName();
  }

  /// The pool's device-mapper name, in which dashes are doubled.
  String poolDevice() {
    return group.replace("-", "--") + "-" + name.replace("-", "--") + "-tpool";
  }
}
