package io.lumeo.alerts.channel;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;

/// Remembers which recipients have a message that others have not got yet, so that a retry leaves
/// them out. After a restart they get it again. Thread-safe.
public final class PartialDeliveries {

  private static final int MAX_MESSAGES = 1000;

  private final LinkedHashMap<List<String>, Set<String>> reached = new LinkedHashMap<>();

  public PartialDeliveries() {}

  synchronized boolean hasReached(String channel, String message, String recipient) {
    return reached.getOrDefault(List.of(channel, message), Set.of()).contains(recipient);
  }

  synchronized void add(String channel, String message, String recipient) {
    reached.computeIfAbsent(List.of(channel, message), _ -> new HashSet<>()).add(recipient);
    if (reached.size() > MAX_MESSAGES) {
      reached.pollFirstEntry();
    }
  }
}
