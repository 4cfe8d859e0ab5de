package io.lumeo.audit;

import java.time.Duration;
import java.util.List;

/// A command in an audit record.
///
/// @param argv its arguments, with secrets redacted
/// @param exit its exit status; -1 if it was killed or never started
public record ExecutedCommand(List<String> argv, int exit, Duration duration) {}
