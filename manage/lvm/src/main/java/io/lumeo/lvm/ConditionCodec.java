package io.lumeo.lvm;

import static io.lumeo.storage.Json.array;
import static io.lumeo.storage.Json.flag;
import static io.lumeo.storage.Json.number;
import static io.lumeo.storage.Json.object;
import static io.lumeo.storage.Json.text;
import static io.lumeo.storage.Json.textSet;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// Conditions ↔ JSON, for the journal.
final class ConditionCodec {
  private ConditionCodec() {}

  static ObjectNode encode(Condition condition) {
    var node = object(condition.getClass().getSimpleName());
    return switch (condition) {
      case Condition.Made(var group, var name, var run, var kind) ->
          named(node, "group", group, name).put("run", run).put("kind", kind.name());
      case Condition.IsPool(var group, var name) -> named(node, "group", group, name);
      case Condition.Present(var group, var name) -> named(node, "group", group, name);
      case Condition.NameFree(var group, var name) -> named(node, "group", group, name);
      case Condition.Named(var volume, var name) -> named(node, "volume", volume, name);
      case Condition.Gone(var volume, var name) -> named(node, "volume", volume, name);
      case Condition.Sized(var volume, var name, var bytes) ->
          named(node, "volume", volume, name).put("bytes", bytes);
      case Condition.MetadataSized(var pool, var name, var bytes) ->
          named(node, "pool", pool, name).put("bytes", bytes);
      case Condition.FileSystemFills(var volume, var name) -> named(node, "volume", volume, name);
      case Condition.ShowsAll(var volume, var name) -> named(node, "volume", volume, name);
      case Condition.Blank(var group, var name) -> named(node, "group", group, name);
      case Condition.Encrypted(var group, var name) -> named(node, "group", group, name);
      case Condition.Open(var group, var name, var open) ->
          named(node, "group", group, name).put("open", open);
      case Condition.Tagged(var volume, var name, var has, var hasNot) ->
          named(node, "volume", volume, name).set("has", array(has)).set("hasNot", array(hasNot));
      case Condition.TaggedOnly(var volume, var name, var tags) ->
          named(node, "volume", volume, name).set("tags", array(tags));
      case Condition.Active(var volume, var name, var active) ->
          named(node, "volume", volume, name).put("active", active);
      case Condition.ReadOnly(var volume, var name) -> named(node, "volume", volume, name);
      case Condition.NotInUse(var volume, var name) -> named(node, "volume", volume, name);
      case Condition.Merging(var group, var name) -> named(node, "group", group, name);
      case Condition.HasDevice(var group, var path) -> node.put("group", group).put("path", path);
      case Condition.DeviceLarger(var group, var path, var bytes) ->
          node.put("group", group).put("path", path).put("thanBytes", bytes);
      case Condition.Discards(var pool, var name, var mode) ->
          named(node, "pool", pool, name).put("mode", mode);
      case Condition.ErrorsWhenFull(var pool, var name, var enabled) ->
          named(node, "pool", pool, name).put("enabled", enabled);
      case Condition.HasProfile(var pool, var name, var profile) ->
          named(node, "pool", pool, name).put("profile", profile);
      case Condition.Monitored(var pool, var name) -> named(node, "pool", pool, name);
      case Condition.Holds(var group, var volumes) ->
          node.put("group", group).set("volumes", array(volumes));
      case Condition.Repeated() -> node;
    };
  }

  private static ObjectNode named(ObjectNode node, String what, String uuid, String name) {
    return node.put(what, uuid).put("name", name);
  }

  static Condition decode(JsonNode n) {
    return switch (text(n, "type")) {
      case "Made" ->
          new Condition.Made(
              text(n, "group"),
              text(n, "name"),
              text(n, "run"),
              Condition.Kind.valueOf(text(n, "kind")));
      case "IsPool" -> new Condition.IsPool(text(n, "group"), text(n, "name"));
      case "Present" -> new Condition.Present(text(n, "group"), text(n, "name"));
      case "NameFree" -> new Condition.NameFree(text(n, "group"), text(n, "name"));
      case "Named" -> new Condition.Named(text(n, "volume"), text(n, "name"));
      case "Gone" -> new Condition.Gone(text(n, "volume"), text(n, "name"));
      case "Sized" -> new Condition.Sized(text(n, "volume"), text(n, "name"), number(n, "bytes"));
      case "MetadataSized" ->
          new Condition.MetadataSized(text(n, "pool"), text(n, "name"), number(n, "bytes"));
      case "FileSystemFills" -> new Condition.FileSystemFills(text(n, "volume"), text(n, "name"));
      case "ShowsAll" -> new Condition.ShowsAll(text(n, "volume"), text(n, "name"));
      case "Blank" -> new Condition.Blank(text(n, "group"), text(n, "name"));
      case "Encrypted" -> new Condition.Encrypted(text(n, "group"), text(n, "name"));
      case "Open" -> new Condition.Open(text(n, "group"), text(n, "name"), flag(n, "open"));
      case "Tagged" ->
          new Condition.Tagged(
              text(n, "volume"), text(n, "name"), textSet(n, "has"), textSet(n, "hasNot"));
      case "TaggedOnly" ->
          new Condition.TaggedOnly(text(n, "volume"), text(n, "name"), textSet(n, "tags"));
      case "Active" -> new Condition.Active(text(n, "volume"), text(n, "name"), flag(n, "active"));
      case "ReadOnly" -> new Condition.ReadOnly(text(n, "volume"), text(n, "name"));
      case "NotInUse" -> new Condition.NotInUse(text(n, "volume"), text(n, "name"));
      case "Merging" -> new Condition.Merging(text(n, "group"), text(n, "name"));
      case "HasDevice" -> new Condition.HasDevice(text(n, "group"), text(n, "path"));
      case "DeviceLarger" ->
          new Condition.DeviceLarger(text(n, "group"), text(n, "path"), number(n, "thanBytes"));
      case "Discards" -> new Condition.Discards(text(n, "pool"), text(n, "name"), text(n, "mode"));
      case "ErrorsWhenFull" ->
          new Condition.ErrorsWhenFull(text(n, "pool"), text(n, "name"), flag(n, "enabled"));
      case "HasProfile" ->
          new Condition.HasProfile(text(n, "pool"), text(n, "name"), text(n, "profile"));
      case "Monitored" -> new Condition.Monitored(text(n, "pool"), text(n, "name"));
      case "Holds" -> new Condition.Holds(text(n, "group"), textSet(n, "volumes"));
      case "Repeated" -> new Condition.Repeated();
      default -> throw new IllegalArgumentException("no condition is called " + text(n, "type"));
    };
  }
}
