package io.lumeo.lvm.report;

import io.lumeo.lvm.inventory.VolumeUuidResolver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/// Parses the JSON of `lvm fullreport`, in every dialect of `json` and `json_std`: values quoted or
/// not, lists as arrays or joined by commas, `""`, `null` and `-1` for unknown, with or without a
/// `log`, leading messages, invalid escapes. Unknown parts are skipped.
///
/// One pass, and the names of fields are shared: ten thousand volumes take a fraction of a second.
public final class LvmReportParser {
  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_BACKSLASH_ESCAPING_ANY_CHARACTER)
          .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
          .build();

  /// LVM's uuid alphabet, including that of its first versions. Uuids become file names here, so a
  /// host must not send other characters.
  private static final Pattern UUID = Pattern.compile("[A-Za-z0-9!#-]+");

  private static final Set<String> IDENTITIES = Set.of("vg_uuid", "lv_uuid");

  private final JsonParser json;
  private final List<LvmReport.VolumeGroup> groups = new ArrayList<>();
  private final List<PhysicalVolumeRow> freeDevices = new ArrayList<>();
  private final List<String> messages = new ArrayList<>();

  private LvmReportParser(JsonParser json) {
    this.json = json;
  }

  /// Parses the output of `lvm fullreport`.
  ///
  /// @throws UnreadableReportException if the report is missing or truncated
  public static LvmReport parse(String text) throws UnreadableReportException {
    int start = start(text);
    var preamble = text.substring(0, start).lines().map(String::strip).filter(l -> !l.isEmpty());
    try (var json = FACTORY.createParser(ObjectReadContext.empty(), text.substring(start))) {
      var parser = new LvmReportParser(json);
      parser.messages.addAll(preamble.toList());
      parser.readAll();
      return new LvmReport(parser.groups, parser.freeDevices, parser.messages);
    } catch (JacksonException e) {
      throw new UnreadableReportException(
          "LVM's report is not JSON: " + e.getOriginalMessage().lines().findFirst().orElse("?"), e);
    }
  }

  /// Finds the start of the report: the first brace that begins a line.
  private static int start(String text) throws UnreadableReportException {
    for (int at = text.indexOf('{'); at >= 0; at = text.indexOf('{', at + 1)) {
      int lineStart = text.lastIndexOf('\n', at) + 1;
      if (text.substring(lineStart, at).isBlank()) {
        return at;
      }
    }
    throw new UnreadableReportException(
        "LVM returned no report"
            + (text.isBlank() ? "" : "; output: " + text.strip().lines().toList().getFirst()));
  }

  private void readAll() throws UnreadableReportException {
    boolean found = false;
    json.nextToken();
    while (json.nextToken() == JsonToken.PROPERTY_NAME) {
      var name = json.currentName();
      json.nextToken();
      switch (name) {
        case "report" -> {
          readParts();
          found = true;
        }
        case "log" -> readRows().forEach(this::addLogMessage);
        default -> json.skipChildren();
      }
    }
    if (!found || json.currentToken() != JsonToken.END_OBJECT) {
      throw new UnreadableReportException("LVM's JSON output has no report or is truncated");
    }
  }

  /// An array with an object for each group, and one for the devices without.
  private void readParts() throws UnreadableReportException {
    while (json.nextToken() == JsonToken.START_OBJECT) {
      var parts = new HashMap<String, List<LvmReportRow>>();
      while (json.nextToken() == JsonToken.PROPERTY_NAME) {
        var name = json.currentName();
        json.nextToken();
        parts.computeIfAbsent(name, _ -> new ArrayList<>()).addAll(readRows());
      }
      add(parts);
    }
  }

  private List<LvmReportRow> readRows() throws UnreadableReportException {
    if (json.currentToken() != JsonToken.START_ARRAY) {
      json.skipChildren();
      return List.of();
    }
    var rows = new ArrayList<LvmReportRow>();
    while (json.nextToken() != JsonToken.END_ARRAY) {
      rows.add(readRow());
    }
    return rows;
  }

  private LvmReportRow readRow() throws UnreadableReportException {
    var fields = new HashMap<String, String>(64);
    while (json.nextToken() == JsonToken.PROPERTY_NAME) {
      var name = json.currentName();
      json.nextToken();
      var text = readValue();
      if (!text.isEmpty()) {
        if (IDENTITIES.contains(name) && !UUID.matcher(text).matches()) {
          throw new UnreadableReportException("LVM's report has an invalid %s".formatted(name));
        }
        fields.put(name, text);
      }
    }
    return new LvmReportRow(fields);
  }

  private String readValue() {
    return switch (json.currentToken()) {
      case VALUE_STRING -> withoutNul(json.getString());
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT, VALUE_TRUE, VALUE_FALSE -> json.getString();
      case START_ARRAY -> readList();
      default -> {
        json.skipChildren();
        yield "";
      }
    };
  }

  private String readList() {
    var list = new StringJoiner(",");
    while (json.nextToken() != JsonToken.END_ARRAY) {
      list.add(readValue());
    }
    return list.toString();
  }

  private static String withoutNul(String text) {
    return text.indexOf('\0') < 0 ? text : text.replace("\0", "");
  }

  private void addLogMessage(LvmReportRow row) {
    var type = row.text("log_type");
    boolean failed = !row.text("log_errno").isEmpty() && !row.text("log_errno").equals("0");
    if (type.equals("error") || type.equals("warn") || failed) {
      var object = row.text("log_object_name");
      messages.add(
          object.isEmpty() ? row.text("log_message") : object + ": " + row.text("log_message"));
    }
  }

  private void add(Map<String, List<LvmReportRow>> parts) {
    var devices = parts.getOrDefault("pv", List.of()).stream().map(PhysicalVolumeRow::new).toList();
    var group = parts.getOrDefault("vg", List.of()).stream().findFirst();
    if (group.isEmpty() || group.get().text("vg_uuid").isEmpty()) {
      freeDevices.addAll(devices);
      return;
    }
    groups.add(
        new LvmReport.VolumeGroup(
            new VolumeGroupRow(group.get()),
            distinct(devices),
            volumes(parts.getOrDefault("lv", List.of()), parts.getOrDefault("seg", List.of()))));
  }

  /// LVM repeats a device's row per segment when a segment field is requested.
  private static List<PhysicalVolumeRow> distinct(List<PhysicalVolumeRow> devices) {
    var byUuid = new LinkedHashMap<String, PhysicalVolumeRow>();
    devices.forEach(device -> byUuid.putIfAbsent(device.uuid(), device));
    return List.copyOf(byUuid.values());
  }

  private static List<LogicalVolumeRow> volumes(
      List<LvmReportRow> volumes, List<LvmReportRow> segments) {
    var bySegment = new HashMap<String, List<LvmSegmentRow>>();
    for (var segment : segments) {
      bySegment
          .computeIfAbsent(segment.text("lv_uuid"), _ -> new ArrayList<>())
          .add(new LvmSegmentRow(segment));
    }
    bySegment
        .values()
        .forEach(list -> list.sort(Comparator.comparingLong(LvmSegmentRow::startExtent)));
    var byUuid = new LinkedHashMap<String, LogicalVolumeRow>();
    for (var row : volumes) {
      var uuid = row.text("lv_uuid");
      byUuid.putIfAbsent(uuid, new LogicalVolumeRow(row, bySegment.getOrDefault(uuid, List.of())));
    }
    return VolumeUuidResolver.assign(List.copyOf(byUuid.values()));
  }
}
