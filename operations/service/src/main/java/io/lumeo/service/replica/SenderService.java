package io.lumeo.service.replica;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.ConfigListEditor;
import io.lumeo.configuration.settings.RetentionConfigSection;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.service.ConfigurationStore;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Lets other machines add copies to this machine's pool, with SSH keys that allow nothing else.
public record SenderService(LocalServiceContext context) {
  private static final Pattern PUBLIC_KEY =
      Pattern.compile("((?:ssh|ecdsa|sk)-[A-Za-z0-9@.-]+) +(AAAA[A-Za-z0-9+/]+=*)(?: .*)?");
  private static final int MAX_KEY_FILE_BYTES = 16 << 10;

  /// A sender to allow.
  ///
  /// @param retention counts by their keys under `retention:`; empty to leave them
  /// @param maximumAge as the configuration has it; null to leave it
  /// @param adopted the names of volumes whose present copies become the sender's, as the base of
  ///   its next ones
  public record SenderSpec(
      String name,
      Path publicKey,
      Map<String, Object> retention,
      @Nullable String maximumAge,
      List<String> adopted) {}

  /// An allowed sender.
  ///
  /// @param authorizedKey the line for `~/.ssh/authorized_keys`
  /// @param keeps its retention rules
  public record AllowedSender(String name, String authorizedKey, List<String> keeps) {}

  /// Adds a sender to the configuration, or updates it.
  ///
  /// @param program `lumeo`, as `sshd` can find it
  /// @throws StorageException if the file has no public key, or the system is not a pool
  public AllowedSender allow(SenderSpec spec, Path program) throws IOException {
    var key = readKey(spec.publicKey());
    var system = context.locator().locate("");
    var adoption = adoption(spec, system.names(system.reader().basicInventory()));
    var directory =
        system
            .directory()
            .orElseThrow(() ->
                new StorageException.Unsupported(
                    "only a Lumeo pool can restrict a key; specify its directory with --dir"));
    var keys = new LinkedHashMap<String, Object>(Map.of("name", spec.name()));
    if (!spec.retention().isEmpty()) {
      keys.put("retention", RetentionConfigSection.only(spec.retention()));
    }
    if (spec.maximumAge() != null) {
      keys.put("maximumAge", spec.maximumAge());
    }
    var store = context.configurationStore("");
    var before = store.editor();
    var senders = senders(before.sources());
    var sources =
        before.configuration().sender(spec.name()).isPresent()
            ? senders.set(spec.name(), keys)
            : senders.add(keys);
    var after = store.parse(sources);
    replace(store, before.sources(), sources, "allow sender '%s'".formatted(spec.name()));
    for (var change : context.dryRun() ? List.<Change>of() : adoption) {
      new ChangeSteps(context, context.open("")).apply(change);
    }
    context.warnIfNoAgent(after, "copies expire and late ones raise alerts");
    var command =
        Stream.concat(
                Stream.of(program, "replica", "serve", "--sender", spec.name()),
                Stream.concat(
                    Stream.of("--dir", directory.toAbsolutePath().normalize()),
                    Stream.ofNullable(context.selector().configuration())
                        .flatMap(file -> Stream.of("--config", file.toAbsolutePath()))))
            .map(word -> HumanFormat.shellQuote(word.toString()))
            .collect(Collectors.joining(" "));
    return new AllowedSender(
        spec.name(),
        authorizedKey(command, key, spec.name()),
        after.sender(spec.name()).orElseThrow().retention().describe());
  }

  /// Removes a sender, whose key can then change nothing. Its copies stay, and no longer expire.
  ///
  /// @throws StorageException.NotFound if there is none of this name
  public void revoke(String name) throws IOException {
    var store = context.configurationStore("");
    var before = store.sources();
    replace(store, before, senders(before).remove(name), "revoke sender '%s'".formatted(name));
  }

  /// An incomplete copy cannot be tagged, and would be in the sender's way.
  private static List<Change> adoption(SenderSpec spec, VolumeNameResolver names)
      throws StorageException {
    var changes = new ArrayList<Change>();
    var tag = ReplicaTags.received(spec.name());
    for (var volume : spec.adopted()) {
      var original = SnapshotCopier.originOf(ReplicaService.select(names, volume));
      for (var copy : names.copiesOf(original)) {
        var former = new TreeSet<String>();
        ReplicaTags.senderIn(copy.tags()).map(ReplicaTags::received).ifPresent(former::add);
        changes.add(
            copy.isIncompleteCopy()
                ? new Change.Purge(copy.uuid())
                : new Change.SetTags(copy.uuid(), new TreeSet<>(Set.of(tag)), former));
      }
    }
    return changes;
  }

  private void replace(
      ConfigurationStore store,
      List<ConfigSourceFile> before,
      List<ConfigSourceFile> sources,
      String reason)
      throws IOException {
    store.checkWritable(sources);
    if (!context.dryRun() && !sources.equals(before)) {
      var _ = store.replace(before, sources, reason);
    }
  }

  private static ConfigListEditor senders(List<ConfigSourceFile> sources) {
    return new ConfigListEditor(sources, "senders", "name");
  }

  /// Returns the type and the key, without the comment.
  private static String readKey(Path file) throws IOException {
    try (var in = Files.newInputStream(file)) {
      var text = new String(in.readNBytes(MAX_KEY_FILE_BYTES), StandardCharsets.UTF_8);
      var key = PUBLIC_KEY.matcher(text.replace("\uFEFF", "").strip());
      if (!key.matches()) {
        throw new StorageException.InvalidArgument(
            "%s is not one public key in OpenSSH's format; specify the sender's file that ends with .pub"
                .formatted(file));
      }
      return key.group(1) + " " + key.group(2);
    }
  }

  /// `sshd` has an escape only for the double quote.
  private static String authorizedKey(String command, String key, String sender)
      throws StorageException {
    if (command.chars().anyMatch(Character::isISOControl) || command.contains("\\\"")) {
      throw new StorageException.InvalidArgument(
          "the path of the pool cannot be written in an SSH key's command; rename its directory");
    }
    return "restrict,command=\"%s\" %s %s".formatted(command.replace("\"", "\\\""), key, sender);
  }
}
