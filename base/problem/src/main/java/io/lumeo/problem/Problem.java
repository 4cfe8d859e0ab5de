package io.lumeo.problem;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// A detected problem: the result of a health check, the content of an alert, an entry of a
/// cluster's status, or an error. Programs decide by its code and arguments, never by its text.
/// Immutable.
///
/// @param subject the display name of the affected object, such as `vg0/data`; may be empty
/// @param subjectId the UUID of the subject if it is a pool or volume, otherwise empty
/// @param arguments the values for the placeholders in the [MessageCatalog]
/// @param detail English evidence for this occurrence, such as a tool's output; may be empty
/// @param remedies what to do, best first
public record Problem(
    ProblemCode code,
    Severity severity,
    String subject,
    String subjectId,
    SortedMap<String, String> arguments,
    String detail,
    List<Remedy> remedies) {

  public Problem {
    arguments = Collections.unmodifiableSortedMap(new TreeMap<>(arguments));
    remedies = List.copyOf(remedies);
  }

  /// A problem with the default severity of its code and no arguments.
  public static Problem of(ProblemCode code, String subject, String detail, Remedy... remedies) {
    return new Problem(
        code, code.severity(), subject, "", new TreeMap<>(), detail, List.of(remedies));
  }

  /// The value of an argument; empty if it is absent.
  public String argument(String name) {
    return arguments.getOrDefault(name, "");
  }

  /// The English title from the catalog.
  public String title() {
    return MessageCatalog.title(code, arguments);
  }

  /// One English line: the detail, or the title if there is no detail, and then the remedies.
  public String message() {
    return Remedy.appendTo(detail.isEmpty() ? title() : detail, remedies);
  }

  public Problem withSeverity(Severity other) {
    return new Problem(code, other, subject, subjectId, arguments, detail, remedies);
  }

  public Problem withSubject(String name, String id) {
    return new Problem(code, severity, name, id, arguments, detail, remedies);
  }

  /// A copy in which these arguments are added or replaced.
  public Problem withArguments(Map<String, ?> more) {
    var all = new TreeMap<>(arguments);
    more.forEach((name, value) -> all.put(name, String.valueOf(value)));
    return new Problem(code, severity, subject, subjectId, all, detail, remedies);
  }

  public Problem withDetail(String other) {
    return new Problem(code, severity, subject, subjectId, arguments, other, remedies);
  }

  public Problem withRemedies(List<Remedy> others) {
    return new Problem(code, severity, subject, subjectId, arguments, detail, others);
  }
}
