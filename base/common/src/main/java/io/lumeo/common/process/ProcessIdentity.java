package io.lumeo.common.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// A process id with its start time, which guards against pid reuse.
///
/// @param id the pid
/// @param startTicks its start in kernel ticks since boot, as wall time shifts when the clock is
///   set; 0 if unknown
public record ProcessIdentity(long id, long startTicks) {
  /// The fields after the program name, which may contain anything: field 22 is the 20th here.
  private static final Pattern STAT = Pattern.compile("(?s).*\\) (?:\\S+ ){19}(\\d+) .*");

  /// Cached, because the kernel walks all threads to answer.
  private static final ProcessIdentity SELF = of(ProcessHandle.current().pid());

  /// This process.
  public static ProcessIdentity self() {
    return SELF;
  }

  /// The process that has this pid now.
  public static ProcessIdentity of(long id) {
    try {
      var stat = STAT.matcher(Files.readString(Path.of("/proc", Long.toString(id), "stat")));
      return new ProcessIdentity(id, stat.matches() ? Long.parseLong(stat.group(1)) : 0);
    } catch (IOException unknown) {
      return new ProcessIdentity(id, 0); // it has ended, or this is no Linux
    }
  }

  /// Whether it is another process than this one, and has not ended.
  public boolean isOtherLiveProcess() {
    return id != SELF.id && ProcessHandle.of(id).isPresent() && of(id).equals(this);
  }
}
