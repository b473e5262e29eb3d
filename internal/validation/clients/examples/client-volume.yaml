# refused
kind: KafkaBridge
spec:
  http:
    port: 8080
  template:
    pod:
      volumes:
        - name: keys
          secret:
            secretName: keys
    bridgeContainer:
      volumeMounts:
        - name: keys
          mountPath: /etc/keys
---
# fixed
kind: KafkaBridge
spec:
  http:
    port: 8080
  template:
    pod:
      volumes:
        - name: keys
          secret:
            secretName: keys
    bridgeContainer:
      volumeMounts:
        - name: keys
          mountPath: /mnt/keys
