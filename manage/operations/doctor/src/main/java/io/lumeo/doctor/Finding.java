package io.lumeo.doctor;

import io.lumeo.storage.Advice;
import java.util.Comparator;
import java.util.List;

/// Something that bites or would.
///
/// @param subject what it was found on: `group/volume`, a group, a device, a host
/// @param problem what is the matter, one sentence with its figures
/// @param consequence what comes of it, one sentence
/// @param advice what to do, in this order
public record Finding(
    Severity severity,
    Trouble trouble,
    String subject,
    String problem,
    String consequence,
    List<Advice> advice) {

  static final Comparator<Finding> WORST_FIRST =
      Comparator.comparing(Finding::severity)
          .thenComparing(Finding::trouble)
          .thenComparing(Finding::subject);

  public Finding {
    advice = List.copyOf(advice);
  }
}
