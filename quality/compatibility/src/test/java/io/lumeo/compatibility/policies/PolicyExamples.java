package io.lumeo.compatibility.policies;

import io.lumeo.agent.AgentFixture;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Configurations with one policy for the volume `data`, as YAML.
final class PolicyExamples {
  private static final String HEAD = "policies:\n  - id: p\n    volumes: [{name: data}]\n";
  private static final Pattern POLICIES = Pattern.compile("(?m)^policies:\n((?: .*\n|\n(?= ))+)");
  private static final Pattern COMMAND =
      Pattern.compile("(?m)^lumeo policy (?:add|set) .*--(hourly|daily|weekly)(?: --keep (\\d+))?");

  /// The keys that decide which snapshots exist. The others name programs and other systems.
  private static final Pattern KEY =
      Pattern.compile(
          "(?m)^    (?:schedule|zone|jitter|catchUp|retention|snapshot|minimumFree|together):.*\n(?:     .*\n)*");

  private PolicyExamples() {}

  /// Returns what `lumeo policy add` writes.
  static String added(String schedule, @Nullable Integer keep) throws StorageException {
    var selector = new VolumeSelector(Glob.ANY, Glob.ANY, new Glob("data"), List.of());
    var change = new PolicyChange(List.of(selector), schedule, null, null, keep, Map.of(), null);
    var main = new ConfigSourceFile("lumeo.yaml", "hosts: [{name: host, kind: lvm}]\n");
    return new PolicyEditor(List.of(main), AgentFixture.configuration(""))
        .add("p", change, Set.of())
        .getLast()
        .text();
  }

  /// Returns the distinct policies of the manual's files and commands.
  static Set<String> ofManual() throws IOException {
    var examples = new LinkedHashSet<String>();
    try (var files = Files.walk(Path.of(System.getProperty("lumeo.root"), "docs"))) {
      for (var file :
          files.filter(it -> it.toString().matches(".*\\.(md|yaml)")).sorted().toList()) {
        var text = Files.readString(file);
        for (var command : COMMAND.matcher(text).results().toList()) {
          examples.add(
              added(
                  "@" + command.group(1),
                  command.group(2) == null ? null : Integer.valueOf(command.group(2))));
        }
        POLICIES
            .matcher(text)
            .results()
            .flatMap(section -> Stream.of(section.group(1).split("(?m)^  - ", -1)))
            .map(item ->
                KEY.matcher(item).results().map(key -> key.group()).collect(Collectors.joining()))
            .filter(keys -> keys.contains("schedule"))
            .forEach(keys -> examples.add(HEAD + keys));
      }
    }
    return examples;
  }

  /// Returns a random policy with growth rules and trash times.
  static String generated(Random random) {
    return HEAD
        + """
            schedule: '%s'
            zone: %s
            jitter: %s
            retention: {last: %s, daily: %s, weekly: %s, monthly: %s, minKeep: %s, keep: %s%s}
            snapshot: {perOrigin: %s%s%s}
        trash: {thin: %s, classic: %s}
        growth:
          - {name: pool, pool: vg/thin, coolDown: 0s}
        %s
        %s
        """
            .formatted(
                any(random, "@hourly", "@daily", "@weekly", "30 2 * * *", "0 8,20 * * 1-5"),
                any(random, "UTC", "Europe/Berlin", "Australia/Lord_Howe"),
                any(random, "0s", "10m"),
                any(random, "1", "2", "7"),
                any(random, "0", "0", "3"),
                any(random, "0", "0", "2"),
                any(random, "0", "0", "3"),
                any(random, "1", "2", "3"),
                any(random, "newest", "oldest"),
                any(random, "", "", ", within: 2d"),
                any(random, "2", "7", "7", "12"),
                any(random, "", "", ", store: 50%", ", storeMaximum: 30%"),
                any(random, "", ", onOriginGrowth: delete", ", onOriginGrowth: keep"),
                any(random, "0s", "1d", "7d"),
                any(random, "0s", "10m", "7d"),
                any(random, "", "  - {name: data, volume: vg/data, coolDown: 0s}"),
                any(random, "", "  - {name: stores, store: '*'}"));
  }

  private static String any(Random random, String... values) {
    return values[random.nextInt(values.length)];
  }
}
