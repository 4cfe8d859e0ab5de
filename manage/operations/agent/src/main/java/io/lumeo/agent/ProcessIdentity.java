package io.lumeo.agent;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// The process that makes a change, told from a later one that has got the same number.
///
/// @param id its number
/// @param startTicks when it began, in the kernel's ticks since the machine did: the time of day
///   would be another one for each who asks after the clock was set; 0 if nobody can say
record ProcessIdentity(long id, long startTicks) {
  /// What comes after the program's name, which may hold anything: the 22nd field is the 20th
  /// there.
  private static final Pattern STAT = Pattern.compile("(?s).*\\) (?:\\S+ ){19}(\\d+) .*");

  /// Asked once, and not at every change: the kernel goes through all threads for an answer.
  private static final ProcessIdentity SELF = of(ProcessHandle.current().pid());

  /// This process.
  static ProcessIdentity self() {
    return SELF;
  }

  /// Whatever has that number now.
  static ProcessIdentity of(long id) {
    try {
      var stat = STAT.matcher(Files.readString(Path.of("/proc", Long.toString(id), "stat")));
      return new ProcessIdentity(id, stat.matches() ? Long.parseLong(stat.group(1)) : 0);
    } catch (IOException unknown) {
      return new ProcessIdentity(id, 0); // it has ended, or this is no Linux
    }
  }

  /// Whether it is another process than this one, and has not ended.
  boolean isElsewhere() {
    return id != SELF.id && ProcessHandle.of(id).isPresent() && of(id).equals(this);
  }
}
