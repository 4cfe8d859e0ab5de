package io.lumeo.storage;

import java.util.List;

/// What a check has found: a trouble of one thing.
///
/// @param subject the uuid of the pool or volume; empty for a device or the whole system
/// @param object what people call that thing
/// @param detail what is the matter, one sentence with its figures
/// @param advice what to do, in this order
public record Symptom(
    Trouble trouble,
    Degree degree,
    String subject,
    String object,
    String detail,
    List<Advice> advice) {
  /// How far the trouble holds.
  public enum Degree {
    /// It does not, although the inventory looks as if it did.
    RULED_OUT,
    /// Only a note, where the trouble has that step.
    MILD,
    FULL
  }

  public Symptom {
    advice = List.copyOf(advice);
  }
}
