package io.lumeo.nbd.server;

import io.lumeo.block.holder.LegacyHolderTags;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.Operation;
import io.lumeo.nbd.NbdExportName;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Translates the export names that the mounts of release 0.2.0 send. Any other name passes
/// unchanged.
///
/// @param generation all I/O fails unless the content still has it; or null
/// @param request to execute instead of serving data; or null
/// @param isGuest whether the connection gets a guest's record
record LegacyExportName(
    NbdExportName name,
    @Nullable Long generation,
    @Nullable NbdControlRequest request,
    boolean isGuest) {
  private static final Pattern SYNTAX =
      Pattern.compile(
          "(?s)(?:(identify)/|(exclusive|attach|take-over|attached|detach)/([^/]+)/)?((?:shared/)?(?:trim-zeroes/)?)(?:generation/(\\d{1,18})/)?(.*)");
  private static final Map<String, Operation> OPERATIONS =
      Map.of(
          "identify",
          Operation.IDENTIFY,
          "attach",
          Operation.ATTACH,
          "take-over",
          Operation.TAKE_OVER,
          "detach",
          Operation.RELEASE);

  static LegacyExportName parse(String text) {
    var parts = SYNTAX.matcher(text).results().findFirst().orElseThrow();
    var verb = Objects.requireNonNullElse(parts.group(parts.group(1) == null ? 2 : 1), "");
    var id = Objects.requireNonNullElse(parts.group(3), "");
    var holder = LegacyHolderTags.parse(id);
    var name =
        NbdExportName.parse(
            parts.group(4)
                + parts.group(6)
                + (verb.equals("attached") ? "#" + holder.map(VolumeHolder::id).orElse(id) : ""));
    var generation = parts.group(5) == null ? null : Long.valueOf(parts.group(5));
    var operation = OPERATIONS.get(verb);
    // The proxy of a local mount has no record, but can be known by its process.
    boolean isGuest =
        name.holder().isEmpty()
            && !name.shared()
            && (verb.equals("exclusive")
                || (verb.isEmpty() && generation == null && name.reconnects()));
    return new LegacyExportName(
        name,
        generation,
        operation == null
            ? null
            : new NbdControlRequest(operation, name.volume(), holder.orElse(null)),
        isGuest);
  }
}
