package io.lumeo.block.holder;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/// One user of a volume, whether or not it is connected now. `docs/design/holders.md` compares the
/// five kinds. All are stored and sent as a [SerializedHolder].
public sealed interface VolumeHolder {
  /// The client name of the server's own user, root and loopback.
  String LOCAL = "local";

  /// The length to which [#sanitize] cuts a name.
  int MAX_NAME_CHARS = 64;

  /// The rights of a holder.
  enum Access {
    /// It may write.
    WRITER,
    /// It reads, and may succeed the writer, like the destination of a live migration.
    STANDBY,
    /// It reads, and can never write.
    READER,
    /// It was detached by force, and all its I/O fails.
    BLOCKED
  }

  /// The device of a mount or plug-in. Its connections name its ID.
  sealed interface HostAttachment extends VolumeHolder {
    /// An ID of its machine that survives a reboot.
    String machine();
  }

  /// A client that reconnects, usually QEMU. Its connections name no ID.
  sealed interface Guest extends VolumeHolder {
    /// Returns this guest after it has moved to another gateway.
    Guest withGateway(String gateway);
  }

  /// An attachment on its server's host, by the server's user or root.
  ///
  /// @param lifetime that of its record in `/run`
  record LocalAttachment(
      String id,
      Access access,
      String host,
      String machine,
      String gateway,
      HolderLifetime lifetime,
      HolderRequest request)
      implements HostAttachment {
    @Override
    public String client() {
      return LOCAL;
    }

    @Override
    public LocalAttachment withAccess(Access access) {
      return new LocalAttachment(id, access, host, machine, gateway, lifetime, request);
    }

    @Override
    public LocalAttachment withRequest(HolderRequest request) {
      return new LocalAttachment(id, access, host, machine, gateway, lifetime, request);
    }
  }

  /// An attachment whose end its server cannot see, usually on another machine.
  ///
  /// @param address the network address from which it was made; null if it came through a local
  ///   socket or a tunnel, or from a tag
  @RecordBuilder
  record RemoteAttachment(
      String id,
      Access access,
      String client,
      String host,
      String machine,
      @Nullable String address,
      String gateway,
      HolderRequest request)
      implements HostAttachment {
    @Override
    public RemoteAttachment withAccess(Access access) {
      return VolumeHolderRemoteAttachmentRecordBuilder.builder(this).access(access).build();
    }

    @Override
    public RemoteAttachment withRequest(HolderRequest request) {
      return VolumeHolderRemoteAttachmentRecordBuilder.builder(this).request(request).build();
    }
  }

  /// A guest on its server's host, which is known by its process or at least its boot.
  record LocalGuest(
      String id,
      Access access,
      String client,
      String host,
      String gateway,
      HolderLifetime lifetime,
      HolderRequest request)
      implements Guest {

    @Override
    public LocalGuest withAccess(Access access) {
      return new LocalGuest(id, access, client, host, gateway, lifetime, request);
    }

    @Override
    public LocalGuest withRequest(HolderRequest request) {
      return new LocalGuest(id, access, client, host, gateway, lifetime, request);
    }

    @Override
    public LocalGuest withGateway(String gateway) {
      return new LocalGuest(id, access, client, host, gateway, lifetime, request);
    }
  }

  /// A guest that is known by its certificate and its address.
  ///
  /// @param host its network address
  record RemoteGuest(
      String id,
      Access access,
      String client,
      String host,
      String gateway,
      TcpEndpoints endpoints,
      HolderRequest request)
      implements Guest {
    /// Returns this guest with a new connection.
    public RemoteGuest withEndpoints(TcpEndpoints endpoints) {
      return new RemoteGuest(id, access, client, host, gateway, endpoints, request);
    }

    @Override
    public RemoteGuest withAccess(Access access) {
      return new RemoteGuest(id, access, client, host, gateway, endpoints, request);
    }

    @Override
    public RemoteGuest withRequest(HolderRequest request) {
      return new RemoteGuest(id, access, client, host, gateway, endpoints, request);
    }

    @Override
    public RemoteGuest withGateway(String gateway) {
      return new RemoteGuest(id, access, client, host, gateway, endpoints, request);
    }
  }

  /// A Kubernetes node, which reserves the volume for attachments through its gateway. It always
  /// counts as a writer, and takes no requests.
  record KubernetesNode(String id, String gateway) implements VolumeHolder {
    @Override
    public Access access() {
      return Access.WRITER;
    }

    @Override
    public String client() {
      return "node";
    }

    @Override
    public String host() {
      return gateway;
    }

    @Override
    public HolderRequest request() {
      return HolderRequest.NONE;
    }

    @Override
    public KubernetesNode withAccess(Access access) {
      return this;
    }

    @Override
    public KubernetesNode withRequest(HolderRequest request) {
      return this;
    }
  }

  /// Unique among the holders of its volume.
  String id();

  Access access();

  /// The name in its grant, or [#LOCAL].
  String client();

  String host();

  /// The node name of its gateway; empty in a pool.
  String gateway();

  HolderRequest request();

  VolumeHolder withAccess(Access access);

  VolumeHolder withRequest(HolderRequest request);

  /// The name of this host.
  static String hostName() throws IOException {
    return sanitize(Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).getFirst());
  }

  /// Limits text from a client to 64 harmless characters.
  static String sanitize(String name) {
    return name.substring(0, Math.min(name.length(), MAX_NAME_CHARS)).replaceAll("[^\\w.-]", "_");
  }

  /// Whether it writes or may come to write.
  default boolean mayWrite() {
    return access() == Access.WRITER || access() == Access.STANDBY;
  }

  /// The evidence by which its server can prove that it is gone, if it runs on that host.
  default Optional<HolderLifetime> localLifetime() {
    return switch (this) {
      case LocalAttachment it -> Optional.of(it.lifetime());
      case LocalGuest it -> Optional.of(it.lifetime());
      case RemoteAttachment _, RemoteGuest _, KubernetesNode _ -> Optional.empty();
    };
  }

  /// Whether it is a client that may run on another machine than its server.
  default boolean isRemote() {
    return switch (this) {
      case RemoteAttachment _, RemoteGuest _ -> true;
      case LocalAttachment _, LocalGuest _, KubernetesNode _ -> false;
    };
  }

  /// Whether a server cannot tell the two apart, except by their IDs.
  default boolean hasSameOrigin(VolumeHolder other) {
    return client().equals(other.client())
        && switch (this) {
          case LocalAttachment own ->
              other instanceof LocalAttachment it
                  && own.machine().equals(it.machine())
                  && own.lifetime().isIndistinguishableFrom(it.lifetime());
          case RemoteAttachment own ->
              other instanceof RemoteAttachment it
                  && own.machine().equals(it.machine())
                  && own.host().equals(it.host());
          case LocalGuest own ->
              other instanceof LocalGuest it
                  && own.lifetime().isIndistinguishableFrom(it.lifetime());
          case RemoteGuest own -> other instanceof RemoteGuest it && own.host().equals(it.host());
          case KubernetesNode own ->
              other instanceof KubernetesNode it && own.gateway().equals(it.gateway());
        };
  }

  /// Whether the server with this gateway name, on this host, can prove that the holder is gone.
  default boolean hasEnded(String server) {
    return localLifetime().filter(it -> it.hasEnded(gateway().equals(server))).isPresent();
  }

  /// `CLIENT@HOST`, followed by `/PID` if its process is known.
  default String name() {
    return client()
        + "@"
        + host()
        + localLifetime().filter(it -> it.pid() > 0).map(it -> "/" + it.pid()).orElse("");
  }

  /// The [#name] with remarks, as in `web@192.0.2.7 (guest, standby)`.
  default String describe() {
    var remarks = new StringJoiner(", ", " (", ")").setEmptyValue("");
    if (this instanceof Guest) {
      remarks.add("guest");
    }
    if (access() != Access.WRITER) {
      remarks.add(
          access() == Access.READER ? "read-only" : access().name().toLowerCase(Locale.ROOT));
    }
    return name() + remarks;
  }

  /// Whether `selector` is its ID, `CLIENT`, `CLIENT@HOST`, its name or its description.
  default boolean matches(String selector) {
    return List.of(id(), client(), client() + "@" + host(), name(), describe()).contains(selector);
  }

  /// Its stored form.
  @JsonValue
  default SerializedHolder serialized() {
    return SerializedHolder.of(this);
  }

  /// The holder that a stored form describes.
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static VolumeHolder of(SerializedHolder stored) {
    return stored.resolve();
  }
}
