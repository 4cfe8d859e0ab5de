package io.lumeo.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.lumeo.grpc.generated.Csi;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GrpcServerTest {
  @TempDir Path directory;

  @Test
  void responsesAndErrorsCrossAUnixSocket() throws IOException {
    var service =
        new GrpcService("test.Echo")
            .unary("Echo", Csi.Id.getDefaultInstance(), request -> request)
            .streaming("Twice", Csi.Id.getDefaultInstance(), request -> List.of(request, request))
            .action(
                "Explicit",
                Csi.Id.getDefaultInstance(),
                _ -> {
                  throw GrpcService.error(Status.Code.ABORTED, "busy");
                })
            .action(
                "Unknown",
                Csi.Id.getDefaultInstance(),
                _ -> {
                  throw new IOException("lost");
                })
            .action(
                "Bug",
                Csi.Id.getDefaultInstance(),
                _ -> {
                  throw new IllegalStateException("secret");
                });
    var socket = directory.resolve("socket");
    var id = Csi.Id.newBuilder().setId("x").build();
    try (var _ = GrpcServer.start(socket, List.of(service));
        var client = new GrpcTestClient(socket)) {
      assertThat(client.call("test.Echo/Echo", id, id)).isEqualTo(id);
      assertThat(client.stream("test.Echo/Twice", id, id)).containsExactly(id, id);
      assertThatThrownBy(() -> client.call("test.Echo/Explicit", id)).hasMessage("ABORTED: busy");
      assertThatThrownBy(() -> client.call("test.Echo/Unknown", id))
          .hasMessage("UNAVAILABLE: lost");
      assertThatThrownBy(() -> client.call("test.Echo/Bug", id))
          .hasMessage("INTERNAL: internal error; see the plug-in's log");
      assertThatThrownBy(() -> GrpcServer.start(socket, List.of())).isInstanceOf(IOException.class);
    }
  }
}
