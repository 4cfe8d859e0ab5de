package io.lumeo.doctor;

import io.lumeo.storage.Advice;
import java.util.ArrayList;
import java.util.List;

/// Findings as they are gathered.
final class Findings {
  private final List<Finding> found = new ArrayList<>();

  void critical(
      Trouble trouble, String subject, String problem, String consequence, List<Advice> advice) {
    add(Severity.CRITICAL, trouble, subject, problem, consequence, advice);
  }

  void warning(
      Trouble trouble, String subject, String problem, String consequence, List<Advice> advice) {
    add(Severity.WARNING, trouble, subject, problem, consequence, advice);
  }

  void note(
      Trouble trouble, String subject, String problem, String consequence, List<Advice> advice) {
    add(Severity.NOTE, trouble, subject, problem, consequence, advice);
  }

  void add(
      Severity severity,
      Trouble trouble,
      String subject,
      String problem,
      String consequence,
      List<Advice> advice) {
    found.add(new Finding(severity, trouble, subject, problem, consequence, advice));
  }

  List<Finding> all() {
    return found;
  }
}
