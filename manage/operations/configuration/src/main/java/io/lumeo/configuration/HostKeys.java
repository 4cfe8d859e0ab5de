package io.lumeo.configuration;

import io.lumeo.storage.StorageDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.TreeMap;

/// The keys of `hosts:`.
final class HostKeys {
  private static final Key<String> NAME =
      Key.required("name", Scalars.naming(Reading.Names.HOST), "what the other sections call it");
  private static final Key<String> LVM = Choice.kind("lvm");
  private static final Key<String> SSH =
      Key.optional(
          "ssh",
          Scalars.SSH_DESTINATION,
          "the host as one gives it to ssh; without it, this machine");
  private static final Key<Duration> DEADLINE =
      Key.defaulting(
          "deadline",
          Scalars.duration(Duration.ofSeconds(1), Duration.ofDays(1)),
          Duration.ofMinutes(2),
          "2m",
          "how long one command may take");
  private static final Key<Boolean> SUDO =
      Key.defaulting(
          "sudo",
          Scalars.TRUTH,
          false,
          "false",
          "whether its commands are run through 'sudo -n', whose rule must allow env");
  private static final Key<String> POOL = Choice.kind("pool");
  private static final Key<Path> FOLDER =
      Key.required("folder", Scalars.PATH, "the folder of the pool's files");

  private static final Section<HostSettings> LVM_HOST =
      Section.of(
          "lvmHost",
          "The volume groups of a machine",
          List.of(NAME, LVM, SSH, DEADLINE, SUDO),
          values ->
              new HostSettings(
                  values.get(NAME),
                  values
                      .find(SSH)
                      .<HostSettings.Location>map(to ->
                          new HostSettings.RemoteLvm(to, values.get(DEADLINE), values.get(SUDO)))
                      .orElseGet(() ->
                          new HostSettings.LocalLvm(values.get(DEADLINE), values.get(SUDO)))));

  private static final Section<HostSettings> POOL_HOST =
      Section.of(
          "poolHost",
          "A pool of Lumeo's own",
          List.of(NAME, POOL, FOLDER),
          values ->
              new HostSettings(values.get(NAME), new HostSettings.LumeoPool(values.get(FOLDER))));

  static final Shape<HostSettings> SHAPE = choice();

  private HostKeys() {}

  private static Choice<HostSettings> choice() {
    var sections = new LinkedHashMap<String, Section<? extends HostSettings>>();
    sections.put("lvm", LVM_HOST);
    sections.put("pool", POOL_HOST);
    for (var driver : ServiceLoader.load(StorageDriver.class)) {
      if (sections.putIfAbsent(driver.kind(), provided(driver)) != null) {
        throw new IllegalStateException(
            "two drivers are of kind '%s'; remove one".formatted(driver.kind()));
      }
    }
    return new Choice<>(sections);
  }

  private static Section<HostSettings> provided(StorageDriver driver) {
    var options =
        new TreeMap<>(driver.options())
            .entrySet().stream()
                .map(option -> Key.optional(option.getKey(), Scalars.PROSE, option.getValue()))
                .toList();
    var keys = new ArrayList<Key<?>>(List.of(NAME, Choice.kind(driver.kind())));
    keys.addAll(options);
    return Section.of(
        driver.kind() + "Host",
        "A system of kind " + driver.kind(),
        keys,
        values -> {
          var given = new HashMap<String, String>();
          options.forEach(key -> values.find(key).ifPresent(value -> given.put(key.name(), value)));
          return new HostSettings(
              values.get(NAME), new HostSettings.Provided(driver, Map.copyOf(given)));
        });
  }
}
