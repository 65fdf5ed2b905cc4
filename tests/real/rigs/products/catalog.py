"""The real programs behind each template."""

from .etcd import Etcd
from .etcd_lock import EtcdLock
from .gunicorn import Gunicorn
from .postgresql import PostgreSql
from .product import Product
from .proxies import HaProxy, Nginx
from .rabbitmq import RabbitMq
from .redis_sentinel import RedisSentinel

PRODUCTS: dict[str, type[Product]] = {
    "etcd": Etcd,
    "etcd-lock": EtcdLock,
    "gunicorn": Gunicorn,
    "haproxy": HaProxy,
    "haproxy-maxconn": HaProxy,
    "nginx": Nginx,
    "nginx-limit-req": Nginx,
    "postgresql": PostgreSql,
    "postgresql-sync": PostgreSql,
    "rabbitmq": RabbitMq,
    "redis-sentinel": RedisSentinel,
}
