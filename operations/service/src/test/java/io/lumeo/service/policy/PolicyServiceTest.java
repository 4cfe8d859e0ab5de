package io.lumeo.service.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.configuration.PolicyChange;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceFixture;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.config.ConfigurationService;
import io.lumeo.service.volume.TrashService;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PolicyServiceTest extends ServiceFixture {
  private PolicyService.PolicyEditResult add() throws IOException {
    var hourly = new PolicyChange(List.of(), "@hourly", null, null, 3, Map.of(), null);
    return new PolicyService(context).add(null, List.of(at("db")), hourly, "");
  }

  @Test
  void anAddedPolicyCanBeRun() throws Exception {
    var run = new PolicyRunService(context).run(add().policy());
    assertThat(run.selected()).isEqualTo(1);
    assertThat(run.results()).map(OperationResult::verb).contains("snapshot.create");
    assertThat(names("a").inventory().volumes()).anyMatch(Volume::isSnapshot);
  }

  @Test
  void aDryRunWritesNothing() throws Exception {
    isDryRun = true;
    assertThat(add().details()).isNotNull();
    assertThat(new PolicyService(context).list()).isEmpty();
  }

  @Test
  void aRemovalCanBeRolledBack() throws Exception {
    var added = add();
    var policies = new PolicyService(context);
    policies.remove(added.policy(), "");
    assertThat(policies.list()).isEmpty();
    assertThat(new ConfigurationService(context).rollBack(added.version(), "")).isPresent();
    assertThat(policies.list()).hasSize(1);
    assertThat(confirmations).hasSize(2);
  }

  @Test
  void deletingItsLastVolumeIsReported() throws Exception {
    var id = add().policy();
    var report = new TrashService(context).trash(List.of(VolumeLookup.volume(at("db"))), null);
    assertThat(report.idlePolicies()).containsExactly(id);
  }
}
