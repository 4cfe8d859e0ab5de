package io.lumeo.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class NbdControlRequestTest {
  @Test
  void requestIsEncodedAsByRelease030() throws IOException {
    var recorded =
        """
        ATTACH
        a1:ATTACHMENT:WRITER::host1:m1:::NONE:::b00t:25:0:0:%2Frun%2Flumeo-attachments%2F0cc175b9.json
        v\
        """;
    var lifetime = new HolderLifetime("b00t", 25, 0, 0, "/run/lumeo-attachments/0cc175b9.json");
    var holder = new RequestedHolder("a1", true, "host1", "m1", lifetime);
    var request = new NbdControlRequest(NbdControlRequest.Operation.ATTACH, "v", holder);

    assertThat(request.encode()).isEqualTo(recorded);
    assertThat(NbdControlRequest.decode(recorded)).isEqualTo(request);
  }
}
