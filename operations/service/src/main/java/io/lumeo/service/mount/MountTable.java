package io.lumeo.service.mount;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The kernel's mount table, `/proc/self/mountinfo`. The LVM driver's table is no use here: it
/// leaves FUSE out.
record MountTable(List<Entry> entries) {
  private static final Pattern OCTAL = Pattern.compile("\\\\([0-7]{3})");

  /// One mount: the device (or whatever the source is called) and the directory.
  record Entry(String directory, String source) {}

  static MountTable read() throws IOException {
    return parse(Files.readString(Path.of("/proc/self/mountinfo"), StandardCharsets.UTF_8));
  }

  /// Lines of `id parent major:minor root directory options… - type source options`.
  static MountTable parse(String text) {
    var entries = new ArrayList<Entry>();
    for (var line : text.lines().toList()) {
      var fields = List.of(line.split(" "));
      int separator = fields.indexOf("-");
      if (separator > 4 && fields.size() > separator + 2) {
        entries.add(new Entry(unescape(fields.get(4)), unescape(fields.get(separator + 2))));
      }
    }
    return new MountTable(entries);
  }

  /// The topmost mount at a directory.
  Optional<Entry> at(String directory) {
    return entries.reversed().stream()
        .filter(entry -> entry.directory().equals(directory))
        .findFirst();
  }

  /// Spaces and the like are written as `\040`.
  private static String unescape(String field) {
    return OCTAL
        .matcher(field)
        .replaceAll(code ->
            Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
  }
}
