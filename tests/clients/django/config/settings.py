SECRET_KEY = "test"
INSTALLED_APPS = ["shop", "search"]
TIME_ZONE = "Europe/Berlin"
ROOT_URLCONF = "shop.views"
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "queen"}}
