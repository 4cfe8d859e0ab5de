package io.lumeo.cluster.node;

class NodeSupervisorTest {}
