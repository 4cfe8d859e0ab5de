package io.lumeo.block.holder;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.NoSuchElementException;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One user of a volume, whether or not it is connected now.
///
/// @param id unique among the holders of its volume
/// @param client the name in its grant, or [#LOCAL]
/// @param host the name of its host, or the network address of a remote guest
/// @param machine for an attachment, an ID of its machine that survives a reboot; otherwise empty
/// @param address the network address from which a remote attachment was made; otherwise empty
/// @param gateway the node name of its gateway; empty in a pool
/// @param lifetime null unless it runs on its server's host
/// @param endpoints null unless it is a guest with a certificate
public record VolumeHolder(
    String id,
    Kind kind,
    Access access,
    String client,
    String host,
    String machine,
    String address,
    String gateway,
    @Nullable HolderLifetime lifetime,
    @Nullable TcpEndpoints endpoints,
    HolderRequest request) {
  /// The client name of the server's own user, root and loopback.
  public static final String LOCAL = "local";

  private static final int MAX_NAME_CHARS = 64;

  /// The way in which a holder is recognized.
  public enum Kind {
    /// A device of a mount or plug-in. Its connections name its ID.
    ATTACHMENT,
    /// A client that reconnects, usually QEMU. It is known by its process, or by its certificate
    /// and address.
    GUEST,
    /// A Kubernetes node. It reserves the volume for attachments through its gateway.
    NODE
  }

  /// The rights of a holder.
  public enum Access {
    /// It may write.
    WRITER,
    /// It reads, and may succeed the writer, like the destination of a live migration.
    STANDBY,
    /// It reads, and can never write.
    READER,
    /// It was detached by force, and all its I/O fails.
    BLOCKED
  }

  /// A holder without an address, endpoints or a request.
  public VolumeHolder(
      String id,
      Kind kind,
      Access access,
      String client,
      String host,
      String machine,
      String gateway,
      @Nullable HolderLifetime lifetime) {
    this(id, kind, access, client, host, machine, "", gateway, lifetime, null, HolderRequest.NONE);
  }

  /// The reservation of a Kubernetes node.
  public static VolumeHolder node(String id, String gateway) {
    return new VolumeHolder(id, Kind.NODE, Access.WRITER, "node", gateway, "", gateway, null);
  }

  /// The name of this host.
  public static String hostName() throws IOException {
    return sanitize(Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).getFirst());
  }

  /// Limits text from a client to 64 harmless characters.
  public static String sanitize(String name) {
    return name.substring(0, Math.min(name.length(), MAX_NAME_CHARS)).replaceAll("[^\\w.-]", "_");
  }

  /// Whether it writes or may come to write.
  public boolean mayWrite() {
    return access == Access.WRITER || access == Access.STANDBY;
  }

  /// Whether a server cannot tell the two apart, except by their IDs.
  public boolean hasSameOrigin(VolumeHolder other) {
    return kind == other.kind
        && client.equals(other.client)
        && machine.equals(other.machine)
        && (lifetime == null
            ? other.lifetime == null && host.equals(other.host)
            : other.lifetime != null && lifetime.isIndistinguishableFrom(other.lifetime));
  }

  /// Whether the server with this gateway name, on this host, can prove that the holder is gone.
  public boolean hasEnded(String server) {
    return lifetime != null && lifetime.hasEnded(gateway.equals(server));
  }

  /// `CLIENT@HOST`, followed by `/PID` if its process is known.
  public String name() {
    return client
        + "@"
        + host
        + (lifetime != null && lifetime.pid() > 0 ? "/" + lifetime.pid() : "");
  }

  /// The [#name] with remarks, as in `web@192.0.2.7 (guest, standby)`.
  public String describe() {
    var remarks = new StringJoiner(", ", " (", ")").setEmptyValue("");
    if (kind == Kind.GUEST) {
      remarks.add("guest");
    }
    if (access != Access.WRITER) {
      remarks.add(access == Access.READER ? "read-only" : access.name().toLowerCase(Locale.ROOT));
    }
    return name() + remarks;
  }

  /// Whether `selector` is its ID, `CLIENT`, `CLIENT@HOST`, its name or its description.
  public boolean matches(String selector) {
    return List.of(id, client, client + "@" + host, name(), describe()).contains(selector);
  }

  VolumeHolder with(Access newAccess, String newGateway) {
    return new VolumeHolder(
        id,
        kind,
        newAccess,
        client,
        host,
        machine,
        address,
        newGateway,
        lifetime,
        endpoints,
        request);
  }

  VolumeHolder with(@Nullable TcpEndpoints newEndpoints, HolderRequest newRequest) {
    return new VolumeHolder(
        id,
        kind,
        access,
        client,
        host,
        machine,
        address,
        gateway,
        lifetime,
        newEndpoints,
        newRequest);
  }

  VolumeHolder with(Access newAccess) {
    return with(newAccess, gateway);
  }

  /// The form in catalogs, the masters' log and NBD options: the URL-encoded components, separated
  /// by colons.
  public String encode() {
    var fields =
        new ArrayList<Object>(
            List.of(
                id,
                kind,
                access,
                client,
                host,
                machine,
                address,
                gateway,
                request.state(),
                request.id()));
    fields.addAll(
        endpoints == null
            ? List.of("")
            : List.of(endpoints.serverAddress(), endpoints.serverPort(), endpoints.clientPort()));
    if (lifetime != null) {
      fields.addAll(
          List.of(
              lifetime.boot(),
              lifetime.scope(),
              lifetime.pid(),
              lifetime.startTicks(),
              lifetime.path()));
    }
    return fields.stream()
        .map(field -> URLEncoder.encode(field.toString(), UTF_8))
        .collect(Collectors.joining(":"));
  }

  /// Parses the result of [#encode].
  ///
  /// @throws IllegalArgumentException if it is malformed
  public static VolumeHolder decode(String text) {
    var in =
        Stream.of(text.split(":", -1)).map(field -> URLDecoder.decode(field, UTF_8)).iterator();
    try {
      var id = in.next();
      var kind = Kind.valueOf(in.next());
      var access = Access.valueOf(in.next());
      var client = in.next();
      var host = in.next();
      var machine = in.next();
      var address = in.next();
      var gateway = in.next();
      var request = new HolderRequest(HolderRequest.RequestState.valueOf(in.next()), in.next());
      var server = in.next();
      var endpoints =
          server.isEmpty()
              ? null
              : new TcpEndpoints(server, Integer.parseInt(in.next()), Integer.parseInt(in.next()));
      var lifetime =
          in.hasNext()
              ? new HolderLifetime(
                  in.next(),
                  Long.parseLong(in.next()),
                  Long.parseLong(in.next()),
                  Long.parseLong(in.next()),
                  in.next())
              : null;
      return new VolumeHolder(
          id, kind, access, client, host, machine, address, gateway, lifetime, endpoints, request);
    } catch (NoSuchElementException e) {
      throw new IllegalArgumentException("a holder lacks a field", e);
    }
  }
}
