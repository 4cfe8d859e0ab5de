package io.lumeo.storage;

import java.util.List;

/// The result of a system's own checks.
///
/// @param inventory of the same look
public record CheckResult(Inventory inventory, List<Symptom> symptoms) {
  public CheckResult {
    symptoms = List.copyOf(symptoms);
  }
}
