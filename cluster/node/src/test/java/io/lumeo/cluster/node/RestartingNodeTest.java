package io.lumeo.cluster.node;

class RestartingNodeTest {}
