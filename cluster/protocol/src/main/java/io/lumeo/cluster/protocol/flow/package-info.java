/// Flow control: limits on outstanding work that adapt to the speed of a disk or link.
///
/// Start with [FlowControlWindow].
package io.lumeo.cluster.protocol.flow;
