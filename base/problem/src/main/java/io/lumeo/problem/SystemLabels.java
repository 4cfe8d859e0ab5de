package io.lumeo.problem;

import java.util.HashMap;
import java.util.Map;

/// The names under which people see storage systems. A label is what a command accepts in an
/// address, and may differ from the stored name that programs see. Immutable.
///
/// @param byName the labels by stored name; any other system is shown by its name
public record SystemLabels(Map<String, String> byName) {
  /// Shows every system by its stored name.
  public static final SystemLabels NONE = new SystemLabels(Map.of());

  /// The argument of a problem that a text shows in place of `host`.
  public static final String ARGUMENT = "hostLabel";

  public SystemLabels {
    byName = Map.copyOf(byName);
  }

  /// Returns the label of a system.
  public String of(String system) {
    return byName.getOrDefault(system, system);
  }

  /// Replaces the system in `SYSTEM` or `SYSTEM:PATH` with its label.
  public String inAddress(String address) {
    int end = address.contains(":") ? address.indexOf(':') : address.length();
    return of(address.substring(0, end)) + address.substring(end);
  }

  /// Returns a copy of a problem whose title shows the label of its system.
  public Problem applyTo(Problem problem) {
    var system = problem.argument("host");
    return of(system).equals(system)
        ? problem
        : problem.withArguments(Map.of(ARGUMENT, of(system)));
  }

  /// Combines the labels of several configurations. A name that has two labels gets neither.
  public SystemLabels plus(SystemLabels other) {
    var all = new HashMap<>(byName);
    other.byName.forEach(
        (name, label) -> all.merge(name, label, (one, two) -> one.equals(two) ? one : name));
    return new SystemLabels(all);
  }
}
