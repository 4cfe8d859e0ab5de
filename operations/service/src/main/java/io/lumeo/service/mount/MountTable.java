package io.lumeo.service.mount;

import io.lumeo.block.DeviceNumber;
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

  /// One mount.
  ///
  /// @param device the file system's device number, as `MAJOR:MINOR`
  /// @param readOnly whether this mount rejects writes
  /// @param superblockReadOnly whether all mounts of the file system do, for example after an error
  record Entry(
      String directory, String device, String type, boolean readOnly, boolean superblockReadOnly) {}

  static MountTable read() throws IOException {
    return parse(
        new String(Files.readAllBytes(Path.of("/proc/self/mountinfo")), StandardCharsets.UTF_8));
  }

  /// Lines of `id parent major:minor root directory options… - type source options`.
  static MountTable parse(String text) {
    var entries = new ArrayList<Entry>();
    for (var line : text.lines().toList()) {
      var fields = List.of(line.split(" "));
      int separator = fields.indexOf("-");
      if (separator > 5 && fields.size() > separator + 3) {
        entries.add(
            new Entry(
                unescape(fields.get(4)),
                fields.get(2),
                fields.get(separator + 1),
                fields.get(5).startsWith("ro"),
                fields.get(separator + 3).matches("ro(,.*)?|.*,(emergency_ro|shutdown)(,.*)?")));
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

  /// The mounts of the file system on a block device.
  List<Entry> of(Path device) throws IOException {
    var number = DeviceNumber.at(device).toString();
    return entries.stream().filter(entry -> entry.device().equals(number)).toList();
  }

  /// The topmost mount at a directory, if it is of the file system on this device.
  Optional<Entry> at(String directory, Path device) throws IOException {
    return at(directory).filter(of(device)::contains);
  }

  /// Spaces and the like are written as `\040`.
  private static String unescape(String field) {
    return OCTAL
        .matcher(field)
        .replaceAll(code ->
            Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
  }
}
